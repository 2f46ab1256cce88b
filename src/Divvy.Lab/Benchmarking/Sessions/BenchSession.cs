using System.Diagnostics;
using Divvy.Commands.Output;
using Divvy.Lab.Benchmarking.Channels;
using Divvy.Lab.Benchmarking.Http2;
using Divvy.Lab.Benchmarking.Loads;
using Divvy.Lab.Benchmarking.Reports;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;

namespace Divvy.Lab.Benchmarking.Sessions;

/// <summary>The connections of one benchmark, logged in, and what is asked of the servers around the load.</summary>
internal sealed class BenchSession : IAsyncDisposable
{
    private readonly ChannelDialer dialer;

    private BenchSession(BenchSettings settings, ChannelDialer dialer, IReadOnlyList<ChannelSlot> slots)
    {
        Settings = settings;
        this.dialer = dialer;
        Slots = slots;
    }

    public BenchSettings Settings { get; }

    public IReadOnlyList<ChannelSlot> Slots { get; }

    /// <summary>The endpoints that are connected to: those given, or the leader's.</summary>
    public IReadOnlyList<Uri> Endpoints => Settings.Endpoints;

    /// <summary>A connection for calls around the load.</summary>
    public CallChannel Any => Slots[0].Channel;

    /// <exception cref="CommandException">An endpoint cannot be reached, or refuses the user.</exception>
    public static async Task<BenchSession> OpenAsync(BenchSettings settings, CancellationToken cancellationToken)
    {
        try
        {
            settings = await LogInAsync(settings, cancellationToken);
            if (settings.TargetsLeader)
                settings = settings with { Endpoints = await LeaderAsync(settings, cancellationToken) };
            return await ConnectAsync(settings, cancellationToken);
        }
        catch (IOException failure)
        {
            throw new CommandException(ExitCode.Unreachable, $"cannot connect to {failure.Message}", failure);
        }
        catch (RpcException failure)
        {
            var code = failure.Code == RpcStatusCode.Unavailable ? ExitCode.Unreachable : ExitCode.Usage;
            throw new CommandException(code, failure.Detail, failure);
        }
    }

    /// <summary>Runs one load of like requests and measures it, this process's own work included.</summary>
    /// <param name="name">What the result is called.</param>
    /// <param name="operation">What each client does.</param>
    /// <param name="total">Requests.</param>
    /// <param name="rate">Requests a second at most; 0: as fast as they go.</param>
    /// <param name="stop">Ends the load early, in good order.</param>
    public async Task<BenchResult> LoadAsync(
        string name, LoadOperation operation, long total, int rate, CancellationToken stop)
    {
        return (await LoadAsync([name], _ => 0, Client, total, rate, stop))[0];

        LoadClient Client(LoadRun run, int number) => new CallClient(run, SlotOf(number), operation, number);
    }

    /// <summary>The same for requests of several calls, made with a client's connection and number.</summary>
    public async Task<BenchResult> LoadAsync(
        string name, Func<CallChannel, int, Task> dialogue, long total, int rate, CancellationToken stop)
    {
        return (await LoadAsync([name], _ => 0, Client, total, rate, stop))[0];

        LoadClient Client(LoadRun run, int number) =>
            new DialogueClient(run, SlotOf(number), channel => dialogue(channel, number));
    }

    /// <summary>The same for several kinds of requests, told apart by their numbers: a result for each. This process's
    /// work is shared out by their counts.</summary>
    public async Task<IReadOnlyList<BenchResult>> LoadAsync(
        IReadOnlyList<string> kinds,
        Func<long, int> kindOf,
        Func<LoadRun, int, LoadClient> client,
        long total,
        int rate,
        CancellationToken stop)
    {
        var recorders = kinds.Select(_ => new LatencyRecorder(Settings.KeepsSeconds, TimeProvider.System)).ToArray();
        var run = new LoadRun(total, index => recorders[kindOf(index)], rate == 0 ? null : new Pacer(rate));
        LoadClient[] clients = [.. Enumerable.Range(0, Settings.Clients).Select(number => client(run, number))];
        var cpu = Environment.CpuUsage.TotalTime;
        var started = Stopwatch.GetTimestamp();
        var running = run.RunAsync(clients, stop);
        if (Settings.Progress is { } progress)
            await ProgressLine.ShowAsync(progress, Ended, total, running);
        await running;
        var elapsed = Stopwatch.GetElapsedTime(started);
        cpu = Environment.CpuUsage.TotalTime - cpu;
        return
        [
            .. kinds.Zip(recorders, (name, recorder) => new BenchResult(
                name, recorder.Summarize(elapsed), cpu * ((double)recorder.Ended / Math.Max(1, Ended())))),
        ];

        long Ended() => recorders.Sum(recorder => recorder.Ended);
    }

    /// <summary>Tells every connection where the members are now.</summary>
    public async Task SyncMembersAsync(CancellationToken cancellationToken)
    {
        var list = await UnaryCall.MakeAsync(Any, EtcdMethods.MemberList, new(), cancellationToken);
        Uri[] members =
        [
            .. list.Members.Where(member => !member.IsLearner).SelectMany(member => member.ClientURLs)
                .Select(url => new Uri(url)).Distinct(),
        ];
        foreach (var slot in Slots)
            slot.Members = members;
    }

    public ChannelSlot SlotOf(int client) => Slots[client % Slots.Count];

    public async ValueTask DisposeAsync()
    {
        foreach (var slot in Slots)
            await slot.DisposeAsync();
        dialer.Dispose();
    }

    /// <summary>A connection of its own to one endpoint; the caller disposes it.</summary>
    public Task<CallChannel> DialAsync(Uri endpoint, CancellationToken cancellationToken) =>
        dialer.DialAsync(endpoint, cancellationToken);

    private static async Task<BenchSession> ConnectAsync(BenchSettings settings, CancellationToken cancellationToken)
    {
        var dialer = new ChannelDialer(settings.Channels);
        var slots = new List<ChannelSlot>();
        try
        {
            for (var i = 0; i < settings.Connections; i++)
            {
                var endpoint = settings.Endpoints[i % settings.Endpoints.Count];
                slots.Add(await ChannelSlot.DialAsync(dialer, endpoint, cancellationToken));
            }

            return new BenchSession(settings, dialer, slots);
        }
        catch
        {
            foreach (var slot in slots)
                await slot.DisposeAsync();
            dialer.Dispose();
            throw;
        }
    }

    private static async Task<BenchSettings> LogInAsync(BenchSettings settings, CancellationToken cancellationToken)
    {
        if (settings.User is not { } user)
            return settings;
        var colon = user.IndexOf(':', StringComparison.Ordinal);
        using var dialer = new ChannelDialer(settings.Channels);
        await using var channel = await dialer.DialAsync(settings.Endpoints[0], cancellationToken);
        var request = new AuthenticateRequest { Name = user[..colon], Password = user[(colon + 1)..] };
        var answer = await UnaryCall.MakeAsync(channel, EtcdMethods.Authenticate, request, cancellationToken);
        return settings with
        {
            Channels = settings.Channels with { Metadata = [new HeaderField("token", answer.Token)] },
        };
    }

    private static async Task<IReadOnlyList<Uri>> LeaderAsync(
        BenchSettings settings, CancellationToken cancellationToken)
    {
        using var dialer = new ChannelDialer(settings.Channels);
        await using var channel = await dialer.DialAsync(settings.Endpoints[0], cancellationToken);
        var members = await UnaryCall.MakeAsync(channel, EtcdMethods.MemberList, new(), cancellationToken);
        var status = await UnaryCall.MakeAsync(channel, EtcdMethods.Status, new(), cancellationToken);
        var leader = members.Members.FirstOrDefault(member => member.ID == status.Leader)
            ?? throw new CommandException(
                ExitCode.Unreachable, $"{channel.Target} knows no leader; omit --target-leader to use any member");
        return [.. leader.ClientURLs.Select(url => new Uri(url))];
    }
}
