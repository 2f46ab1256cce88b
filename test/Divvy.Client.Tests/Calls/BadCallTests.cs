using System.Net.Sockets;
using System.Text;
using Divvy.Client.Calls;
using Divvy.Client.Framing;
using Divvy.Client.Peers;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Builder;

namespace Divvy.Client.Tests.Calls;

/// <summary>Callers, handlers and bytes that misbehave. One instance, called from outside and from within.</summary>
public sealed class BadCallTests : IAsyncLifetime
{
    private const int MaxBytes = 200_000;

    private CallCluster cluster = null!;

    private WebApplication Instance => cluster.Instances[0];

    public Task InitializeAsync() => StartAsync(Eventually.Patience);

    public async Task DisposeAsync() => await cluster.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task CallAsync_HandlerThrows_TellsWhatItSaid(bool isLocal)
    {
        cluster.Work = (_, _, _) => throw new InvalidOperationException("no such game");
        var failure = await FailsAsync(CallerOf(isLocal).CallAsync<Work, string>("a", new Work("x")));
        failure.Failure.ShouldBe(ShardCallFailure.HandlerFailed);
        failure.Message.ShouldContain("no such game");
        failure.MayHaveRun.ShouldBeTrue();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task CallAsync_NobodyAnswersItsKind_NamesItAndTheInstance(bool isLocal)
    {
        var failure = await FailsAsync(CallerOf(isLocal).CallAsync<Unheard, string>("a", new Unheard()));
        failure.Failure.ShouldBe(ShardCallFailure.UnknownCall);
        failure.Message.ShouldContain("'Unheard'");
        failure.MayHaveRun.ShouldBeFalse();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Category", "Slow")]
    public async Task CallAsync_HandlerNeverAnswers_EndsAtTheDeadlineWithItsToken(bool isLocal)
    {
        await RestartWithShortDeadlineAsync();
        var (cancelled, never) = (new TaskCompletionSource(), new TaskCompletionSource<string>());
        cluster.Work = async (_, _, cancellationToken) =>
        {
            cancellationToken.Register(cancelled.SetResult);
            return await never.Task;
        };
        var failure = await FailsAsync(CallerOf(isLocal).CallAsync<Work, string>("a", new Work("x")));
        failure.Failure.ShouldBe(ShardCallFailure.DeadlineExceeded);
        failure.MayHaveRun.ShouldBeTrue();
        await Eventually.Within(cancelled.Task, "the end of the handler's token");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Category", "Slow")]
    public async Task CallAsync_HandlerGivesUpAtTheDeadline_SaysThatItWasLate(bool isLocal)
    {
        await RestartWithShortDeadlineAsync();
        cluster.Work = async (_, work, cancellationToken) =>
        {
            await Task.Delay(Timeout.Infinite, cancellationToken);
            return work.What;
        };
        (await FailsAsync(CallerOf(isLocal).CallAsync<Work, string>("a", new Work("x"))))
            .Failure.ShouldBe(ShardCallFailure.DeadlineExceeded);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task CallAsync_Cancelled_CancelsTheHandler(bool isLocal)
    {
        var (begun, cancelled) = (new TaskCompletionSource(), new TaskCompletionSource());
        cluster.Work = async (_, work, cancellationToken) =>
        {
            cancellationToken.Register(cancelled.SetResult);
            begun.SetResult();
            await cancelled.Task;
            cancellationToken.ThrowIfCancellationRequested();
            return work.What;
        };
        using var cancellation = new CancellationTokenSource();
        var call = CallerOf(isLocal).CallAsync<Work, string>("a", new Work("x"), cancellation.Token).AsTask();
        await Eventually.Within(begun.Task, "the handler");
        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(call);
        await Eventually.Within(cancelled.Task, "the end of the handler's token");
    }

    [Fact]
    public async Task Caller_Disappears_CancelsItsHandlers()
    {
        var (begun, cancelled) = (new TaskCompletionSource(), new TaskCompletionSource());
        cluster.Work = async (_, work, cancellationToken) =>
        {
            cancellationToken.Register(cancelled.SetResult);
            begun.SetResult();
            await cancelled.Task;
            return work.What;
        };
        var caller = cluster.NewCaller(null);
        var call = caller.CallAsync<Work, string>("a", new Work("x")).AsTask();
        await Eventually.Within(begun.Task, "the handler");
        caller.Dispose();
        (await FailsAsync(new(call))).Failure.ShouldBe(ShardCallFailure.Interrupted);
        await Eventually.Within(cancelled.Task, "the end of the handler's token");
    }

    [Fact]
    public async Task CallAsync_MessagesAboveTheLimit_AreRefusedWithBothSizes()
    {
        cluster.Work = (_, work, _) => new(new string('x', work.Size));
        var reply = await FailsAsync(cluster.Caller.CallAsync<Work, string>("a", new Work("x", MaxBytes)));
        reply.Failure.ShouldBe(ShardCallFailure.ReplyTooLarge);
        reply.Message.ShouldContain($"{MaxBytes + 2} bytes, and the caller accepts {MaxBytes}");
        var request = await FailsAsync(cluster.Caller.CallAsync<Work, string>("a", new Work(new string('x', MaxBytes))));
        request.Failure.ShouldBe(ShardCallFailure.RequestTooLarge);
        request.Message.ShouldContain($"the instance accepts {MaxBytes}");
        (await cluster.Caller.CallAsync<Add, long>("a", new Add(1))).ShouldBe(1);
    }

    [Fact]
    public async Task CallAsync_LargeMessages_ArriveWholeBesideSmallOnes()
    {
        cluster.Work = (_, work, _) => new(string.Concat(work.What.Reverse()));
        var dice = new Random(7);
        var calls = Enumerable.Range(0, 200).Select(async i =>
        {
            var text = new string([.. Enumerable.Range(0, i % 10 == 0 ? 150_000 : 50).Select(_ => (char)dice.Next('a', 'z'))]);
            (await cluster.Caller.CallAsync<Work, string>($"key-{i}", new Work(text))).ShouldBe(string.Concat(text.Reverse()));
        }).ToList();
        await Eventually.Within(Task.WhenAll(calls), "all answers");
    }

    [Fact]
    public async Task CallAsync_BesideAHandlerThatBlocksItsThread_IsAnswered()
    {
        using var blocking = new ManualResetEventSlim();
        cluster.Work = (_, work, _) =>
        {
            if (work.What == "block")
                blocking.Wait(CancellationToken.None);
            return new(work.What);
        };
        var blocked = cluster.Caller.CallAsync<Work, string>("a", new Work("block")).AsTask();
        for (var i = 0; i < 20; i++)
            (await cluster.Caller.CallAsync<Add, long>("b", new Add(1))).ShouldBe(i + 1);
        blocked.IsCompleted.ShouldBeFalse();
        blocking.Set();
        (await blocked).ShouldBe("block");
    }

    [Fact]
    public async Task CallAsync_OwnShardFromItsHandler_RunsBesideIt()
    {
        cluster.Work = async (shard, _, cancellationToken) =>
            (await CallApplication.Caller(Instance).CallAsync<Add, long>(shard.Key!, new Add(1), cancellationToken)).ToString();
        (await cluster.Caller.CallAsync<Work, string>("a", new Work("x"))).ShouldBe("1");
    }

    [Theory]
    [InlineData("GET /_divvy/calls/counters HTTP/1.1\r\nHost: a\r\n\r\n", "426")]
    [InlineData("GET /_divvy/calls/others HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: divvy-call\r\n\r\n", "421")]
    [InlineData("GET /_divvy/calls/counters HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: divvy-call/9\r\n\r\n", "426")]
    public async Task Connection_NotMeantForCalls_IsRefusedWithAReason(string request, string status)
    {
        using var socket = await ConnectAsync();
        await socket.SendAsync(AsPeer(request));
        var answer = new byte[1_000];
        var count = await socket.ReceiveAsync(answer);
        Encoding.ASCII.GetString(answer, 0, count).ShouldStartWith($"HTTP/1.1 {status} ");
    }

    /// <summary>Later versions may add kinds of frames: what is not known is passed over.</summary>
    [Fact]
    public async Task Connection_WithAFrameOfALaterVersion_GoesOn()
    {
        using var socket = await ConnectAsync();
        await socket.SendAsync(AsPeer(
            "GET /_divvy/calls/counters HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: divvy-call\r\n\r\n"));
        await socket.ReceiveAsync(new byte[1_000]);
        var frames = new byte[3 * Frame.HeadBytes + 5];
        Frame.WriteHead(frames, (FrameKind)99, 1, 5);
        Frame.WriteHead(frames.AsSpan(Frame.HeadBytes + 5), FrameKind.Cancel, 7, 0);
        Frame.WriteHead(frames.AsSpan((2 * Frame.HeadBytes) + 5), FrameKind.Ping, 8, 0);
        await socket.SendAsync(frames);
        var answer = new byte[100];
        (await Eventually.Within(socket.ReceiveAsync(answer), "an answer")).ShouldBe(Frame.HeadBytes);
        (Frame.KindOf(answer), Frame.NumberOf(answer)).ShouldBe((FrameKind.Pong, 8u));
    }

    [Fact]
    public async Task Connection_WithGarbage_EndsAndHarmsNobody()
    {
        for (var seed = 0; seed < 20; seed++)
        {
            var dice = new Random(seed);
            using var socket = await ConnectAsync();
            await socket.SendAsync(AsPeer(
                "GET /_divvy/calls/counters HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: divvy-call\r\n\r\n"));
            var answer = new byte[1_000];
            Encoding.ASCII.GetString(answer, 0, await socket.ReceiveAsync(answer)).ShouldStartWith("HTTP/1.1 101 ");
            var garbage = new byte[dice.Next(4, 5_000)];
            dice.NextBytes(garbage);
            garbage[3] = 0x7F;
            await socket.SendAsync(garbage);
            (await Eventually.Within(EndAsync(socket), "the end of the connection")).ShouldBeTrue();
        }
        (await cluster.Caller.CallAsync<Add, long>("a", new Add(1))).ShouldBe(1);
    }

    private static async Task<bool> EndAsync(Socket socket)
    {
        try
        {
            return await socket.ReceiveAsync(new byte[100]) == 0;
        }
        catch (SocketException)
        {
            return true;
        }
    }

    private byte[] AsPeer(string head) => Encoding.ASCII.GetBytes(
        $"{head[..^2]}{PeerCredential.Header}: {Instance.GetHost().Verifier.Credential.ProofFor(PeerPurpose.Connect)}\r\n\r\n");

    private async Task StartAsync(TimeSpan deadline) => cluster = await CallCluster.StartAsync(instances: 1, options =>
    {
        options.Deadline = deadline;
        options.MaxMessageBytes = MaxBytes;
    });

    /// <summary>Only for the tests that wait for the deadline. The others would race against it.</summary>
    private async Task RestartWithShortDeadlineAsync()
    {
        await cluster.DisposeAsync();
        await StartAsync(TimeSpan.FromSeconds(3));
    }

    private ShardCaller CallerOf(bool isLocal) => isLocal ? CallApplication.Caller(Instance) : cluster.Caller;

    private static Task<ShardCallException> FailsAsync(ValueTask<string> call) =>
        Should.ThrowAsync<ShardCallException>(call.AsTask());

    private async Task<Socket> ConnectAsync()
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync("127.0.0.1", new Uri(Instance.Urls.Single()).Port);
        return socket;
    }
}
