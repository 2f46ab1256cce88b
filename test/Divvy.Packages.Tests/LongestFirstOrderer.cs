using Divvy.Packages.Tests;
using Xunit.Abstractions;

// A test runs several processes, so two tests at a time fill the machine.
[assembly: CollectionBehavior(MaxParallelThreads = 2)]
[assembly: TestCollectionOrderer($"Divvy.Packages.Tests.{nameof(LongestFirstOrderer)}", "Divvy.Packages.Tests")]

namespace Divvy.Packages.Tests;

/// <summary>Starts the collections that share a build first, because they take longest.</summary>
public sealed class LongestFirstOrderer : ITestCollectionOrderer
{
    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections) =>
        testCollections.OrderBy(collection => collection.CollectionDefinition is null);
}
