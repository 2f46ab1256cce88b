"""What the suites share: builds, processes, requests and comparisons."""
