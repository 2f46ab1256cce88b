"""Keeps what a command has measured, for the suite that writes the page about performance."""
import json, os


def record(name, *values):
    """Appends the values of a figure to the file in FIGURES, if that is set."""
    if path := os.environ.get("FIGURES"):
        with open(path, "a") as file:
            print(json.dumps([name, values]), file=file)


def read(path):
    found = {}
    for name, values in map(json.loads, path.read_text().splitlines()):
        found.setdefault(name, []).extend(round(value, 3) for value in values)
    return found
