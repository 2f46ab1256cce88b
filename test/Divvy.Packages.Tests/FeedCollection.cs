namespace Divvy.Packages.Tests;

/// <summary>Tests that share the packages, which are packed once.</summary>
[CollectionDefinition(nameof(PackageFeed))]
public sealed class FeedCollection : ICollectionFixture<PackageFeed>;
