using Divvy.TestKit.Kinesis.Faithful;

namespace Divvy.Streams.Tests;

/// <summary>The tests that share one faithful fake of Kinesis, with its account's limits.</summary>
[CollectionDefinition(Name)]
public sealed class FaithfulCollection : ICollectionFixture<FaithfulFixture>
{
    public const string Name = "faithful";
}
