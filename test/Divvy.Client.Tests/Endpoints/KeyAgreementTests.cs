using Divvy.Client.AspNetCore.Admission;
using Divvy.Core.Identity;

namespace Divvy.Client.Tests.Endpoints;

public sealed class KeyAgreementTests
{
    [Theory]
    [InlineData("bob", null, null, "s1")]
    [InlineData("bob", "bob", "s1", "s1")]
    [InlineData("bob", "bob", "s2", "s1")]
    [InlineData("bob", null, "s1", "s1")]
    [InlineData("bob", null, "s1", null)]
    [InlineData("a%2fb", "a/b", "s1", "s1")]
    public void Refuse_SameKeyOrShard_IsNull(string key, string? sentKey, string? sentShard, string? ownShard) =>
        Refuse(key, sentKey, sentShard, ownShard).ShouldBeNull();

    [Theory]
    [InlineData("bob", "alice", "s2", "s1", "alice")]
    [InlineData("bob", "alice", "s1", "s1", "alice")]
    [InlineData("bob", "Bob", null, null, "'Bob'")]
    [InlineData("bob", null, "s2", "s1", "shard s2")]
    public void Refuse_OtherKeyOrShard_NamesBoth(
        string key, string? sentKey, string? sentShard, string? ownShard, string other)
    {
        var refusal = Refuse(key, sentKey, sentShard, ownShard).ShouldNotBeNull();
        refusal.ShouldContain("'bob'");
        refusal.ShouldContain(other);
    }

    private static string? Refuse(string key, string? sentKey, string? sentShard, string? ownShard) =>
        KeyAgreement.Refuse("the route value 'player'", key, sentKey, Shard(sentShard), Shard(ownShard));

    private static ShardId? Shard(string? name) => name is null ? null : new ShardId(name);
}
