using Divvy.Core.Identity;
using Divvy.Gateway.Caching;
using Divvy.TestKit;

namespace Divvy.Gateway.Tests.Caching;

public sealed class ReadCacheTests
{
    private const ulong Hash = 42;

    private static readonly OwnerMark FirstOwner = new(new ShardId("0"), new Generation(1));

    private readonly ManualTimeProvider time = new();
    private readonly WriteFence fence = new();
    private readonly ReadCache<string, string> cache;
    private readonly Queue<TaskCompletionSource<LoadedValue<string>>> loads = new();
    private readonly TaskCompletionSource<CancellationToken> started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private OwnerMark owner = FirstOwner;
    private int loaded;

    public ReadCacheTests() => cache = new ReadCache<string, string>(fence, 10, 1_000, time, new Random(1));

    [Fact]
    public async Task Read_ManyAtOnce_LoadOnce()
    {
        var load = Expect();
        var readers = Enumerable.Range(0, 100).Select(_ => ReadAsync()).ToList();
        load.SetResult(Value("a"));
        var results = await Task.WhenAll(readers);
        results.ShouldAllBe(result => result.Value == "a");
        (await ReadAsync()).ShouldBe(new ReadResult<string>(ReadOutcome.Hit, "a", null));
        loaded.ShouldBe(1);
    }

    [Fact]
    public async Task Read_WhileALoadIsOverdue_GetsAnotherOne_WhoseValueStays()
    {
        var hung = Expect();
        var first = ReadAsync();
        await started.Task;
        time.Advance(TimeSpan.FromSeconds(2));

        Expect().SetResult(Value("later"));
        (await ReadAsync().Within("the second load")).Value.ShouldBe("later");
        hung.SetResult(Value("earlier"));

        (await first).Value.ShouldBe("earlier");
        (await ReadAsync()).ShouldBe(new ReadResult<string>(ReadOutcome.Hit, "later", null));
    }

    [Fact]
    public async Task Read_AfterTheValueExpired_LoadsOnceMore()
    {
        Expect().SetResult(Value("a"));
        await ReadAsync();
        time.Advance(TimeSpan.FromSeconds(1));
        var load = Expect();
        var readers = Enumerable.Range(0, 100).Select(_ => ReadAsync()).ToList();
        load.SetResult(Value("b"));
        (await Task.WhenAll(readers)).ShouldAllBe(result => result.Value == "b");
        loaded.ShouldBe(2);
    }

    [Fact]
    public async Task Read_FirstLoadFails_OneMoreServesAll()
    {
        var (first, second) = (Expect(), Expect());
        var readers = Enumerable.Range(0, 100).Select(_ => ReadAsync()).ToList();
        first.SetResult(new LoadedValue<string>(null, 0, default) { Failure = new IOException(), IsWorthRepeating = true });
        second.SetResult(Value("a"));
        (await Task.WhenAll(readers)).ShouldAllBe(result => result.Value == "a");
        loaded.ShouldBe(2);
    }

    [Fact]
    public async Task Read_EveryLoadFails_AllHearWhy()
    {
        var reason = new IOException("gone");
        var failure = new LoadedValue<string>(null, 0, default) { Failure = reason, IsWorthRepeating = true };
        Expect().SetResult(failure);
        Expect().SetResult(failure);
        (await ReadAsync()).ShouldBe(new ReadResult<string>(ReadOutcome.Failed, null, reason));
    }

    /// <summary>The old value is under way while the new one is written and acknowledged.</summary>
    [Fact]
    public async Task Write_OvertakesALoad_ItsValueIsNotKept()
    {
        var (stale, fresh) = (Expect(), Expect());
        var early = ReadAsync();
        fence.Begin(Hash);
        fence.End(Hash);
        var late = ReadAsync();
        stale.SetResult(Value("old"));
        (await early).Value.ShouldBe("old");
        fresh.SetResult(Value("new"));
        (await late).Value.ShouldBe("new");
        (await ReadAsync()).ShouldBe(new ReadResult<string>(ReadOutcome.Hit, "new", null));
    }

    [Fact]
    public async Task Write_UnderWay_ReadsShareLoadsThatBeganAfterThem()
    {
        Expect().SetResult(Value("old"));
        await ReadAsync();
        fence.Begin(Hash);
        var (first, second) = (Expect(), Expect());
        var early = ReadAsync();
        var late = Enumerable.Range(0, 50).Select(_ => ReadAsync()).ToList();
        first.SetResult(Value("old"));
        (await early).Value.ShouldBe("old");
        second.SetResult(Value("new"));
        (await Task.WhenAll(late)).ShouldAllBe(result => result.Value == "new");
        fence.End(Hash);
        Expect().SetResult(Value("new"));
        (await ReadAsync()).Outcome.ShouldBe(ReadOutcome.Loaded);
        loaded.ShouldBe(4);
    }

    [Fact]
    public async Task Owner_Changes_ItsFormerValueIsNotServed()
    {
        Expect().SetResult(Value("a"));
        await ReadAsync();
        owner = FirstOwner with { Generation = new Generation(2) };
        Expect().SetResult(Value("b"));
        (await ReadAsync()).Value.ShouldBe("b");
    }

    [Fact]
    public async Task Reader_Leaves_OthersGetTheirAnswer()
    {
        var load = Expect();
        using var leaving = new CancellationTokenSource();
        var first = ReadAsync(leaving.Token);
        var second = ReadAsync();
        await leaving.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(first);
        (await started.Task).IsCancellationRequested.ShouldBeFalse();
        load.SetResult(Value("a"));
        (await second).Value.ShouldBe("a");
    }

    [Fact]
    public async Task Readers_AllLeave_TheLoadIsCanceledAndTheNextReaderGetsAnother()
    {
        var (abandoned, next) = (Expect(), Expect());
        using var leaving = new CancellationTokenSource();
        var readers = Task.WhenAll(ReadAsync(leaving.Token), ReadAsync(leaving.Token));
        var token = await started.Task;
        await leaving.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(readers);
        token.IsCancellationRequested.ShouldBeTrue();
        var late = ReadAsync();
        abandoned.SetCanceled(token);
        next.SetResult(Value("a"));
        (await late).Value.ShouldBe("a");
    }

    [Fact]
    public async Task Reader_LeavesBeforeItsLoadBegins_NothingIsSent()
    {
        var first = Expect();
        var early = ReadAsync();
        fence.Pass(Hash);
        using var leaving = new CancellationTokenSource();
        var late = ReadAsync(leaving.Token);
        await leaving.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(late);
        Expect().SetResult(Value("b"));
        first.SetResult(Value("a"));
        await early;
        (await ReadAsync()).ShouldBe(new ReadResult<string>(ReadOutcome.Loaded, "b", null));
        loaded.ShouldBe(2);
    }

    [Fact]
    public async Task Load_Throws_IsAFailureAndNoDeadEnd()
    {
        Expect().SetException(new InvalidOperationException());
        (await ReadAsync()).Outcome.ShouldBe(ReadOutcome.Failed);
        Expect().SetException(new InsufficientMemoryException());
        (await ReadAsync().Within("the failure")).Outcome.ShouldBe(ReadOutcome.Failed);
        Expect().SetResult(Value("a"));
        (await ReadAsync()).Value.ShouldBe("a");
    }

    private static LoadedValue<string> Value(string text) => new(text, 1, TimeSpan.FromSeconds(1));

    private Task<ReadResult<string>> ReadAsync(CancellationToken cancellationToken = default)
    {
        var request = new ReadRequest<string, string>("id", Hash, owner, LoadAsync);
        return cache.Find(request.Id, Hash, owner) is { } value
            ? Task.FromResult(new ReadResult<string>(ReadOutcome.Hit, value, null))
            : cache.ReadAsync(request, cancellationToken);
    }

    private TaskCompletionSource<LoadedValue<string>> Expect()
    {
        var load = new TaskCompletionSource<LoadedValue<string>>();
        lock (loads)
            loads.Enqueue(load);
        return load;
    }

    private Task<LoadedValue<string>> LoadAsync(CancellationToken cancellationToken)
    {
        lock (loads)
        {
            loaded++;
            started.TrySetResult(cancellationToken);
            return loads.Dequeue().Task;
        }
    }
}
