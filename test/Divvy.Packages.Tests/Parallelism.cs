// Some tests compile for minutes, and would starve the clusters of the others.
[assembly: CollectionBehavior(DisableTestParallelization = true)]
