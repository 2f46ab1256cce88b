using Divvy.Client.Storage;
using Divvy.Core.Keys;
using Divvy.Testing;

namespace Divvy.PostgreSql.Tests.Engines;

/// <summary>Values stay readable and writable when the share of their shard shrinks.</summary>
public sealed class BorrowingTests : IAsyncLifetime
{
    private const string Key = "room";

    /// <summary>The namespace has room for 134 of these, and each of its four shards for 33.</summary>
    private static readonly string page = new('x', 250_000);

    private readonly Owners owners = new();
    private readonly InMemoryEngine engine = new();
    private OpenShards instance = null!;
    private int generation;
    private int pages;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await owners.DisposeAsync();

    [Theory]
    [InlineData(4)]
    [InlineData(8)]
    [InlineData(1024)]
    public async Task Shard_FromASplitOrMerge_IsWritableUntilTheNamespaceIsFull(int fraction)
    {
        await FillAsync(await OwnAsync(4, isReshaped: false));
        pages.ShouldBe(33);

        var part = await OwnAsync(fraction, isReshaped: true);

        part.Get<string>(new(Key, "0")).ShouldBe(page);
        instance.All.Single().FillPercent.ShouldBe(24);
        instance.Resident.OthersPercent = 50;
        await FillAsync(part);
        pages.ShouldBe(67);
        instance.Resident.OthersPercent = 0;
        await FillAsync(part);
        pages.ShouldBe(134);
    }

    [Fact]
    public async Task Shard_OfAClusterThatHasForgottenTheSplit_LoadsAndChangesWhatWasBorrowed()
    {
        await FillAsync(await OwnAsync(64, isReshaped: true));

        var whole = await OwnAsync(20, isReshaped: false);

        await whole.DeleteAsync(new(Key, "0"));
        await FillAsync(whole);
        pages.ShouldBe(135);
    }

    private async Task<ShardStore> OwnAsync(int fraction, bool isReshaped)
    {
        generation++;
        var index = HashRange.IndexOf(KeyHash.Of(Key), fraction);
        var range = HashRange.Equal(index, fraction);
        var start = $"{range.Start:x16}".TrimEnd('0').PadLeft(1, '0');
        var shard = owners.Shard(generation, range, name: isReshaped ? $"{start}-{generation}" : $"{index}");
        instance = owners.Instance(engine, new() { MaxBytes = 32 << 20 });
        await instance.Lifecycle.OpenAsync(shard, default);
        return new ShardStore(instance, () => true);
    }

    private Task<ShardStoreException> FillAsync(ShardStore store)
    {
        return Owners.FailsAsync(WriteAsync(), ShardStoreFailure.Full, "MaxBytes");

        async Task WriteAsync()
        {
            for (; pages < 200; pages++)
                await store.SetAsync(new(Key, $"{pages}"), page);
        }
    }
}
