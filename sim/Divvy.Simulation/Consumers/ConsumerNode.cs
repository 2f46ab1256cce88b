using Divvy.Simulation.Distribution;
using Divvy.Simulation.World;
using Divvy.Streams.Consuming;
using Divvy.Streams.Kinesis;
using Divvy.Streams.Leases;
using Microsoft.Extensions.Logging;

namespace Divvy.Simulation.Consumers;

/// <summary>A process with the production <see cref="StreamWorker"/> and generated processors.</summary>
internal sealed class ConsumerNode : Distribution.Node
{
    private readonly ConsumerApplication application;
    private readonly StreamWorker worker;

    public ConsumerNode(SimProcess process, string id, ConsumerApplication application, IKinesisClient kinesis)
        : base(process)
    {
        this.application = application;
        Id = id;
        var options = OptionsOf(application.Program);
        var logs = new ProcessLogs(process, application.Report);
        var random = process.World.Fork($"processors of {Life}");
        var store = new ObservedLeaseStore(application.Leases.Open(process, options, kinesis, logs), application.Ledger);
        worker = new StreamWorker(
            options, store, kinesis, () => new GeneratedProcessor(this, application, random), process.Clock, new Logger<StreamWorker>(logs));
    }

    public string Id { get; }

    public bool IsLeaving { get; private set; }

    public bool WasPaused { get; set; }

    /// <summary>The last batch of any shard, as a static field would keep it.</summary>
    public ProcessorBatch? LastBatch { get; set; }

    /// <summary>A process that cannot start exits.</summary>
    public Task StartAsync() => RunOrExitAsync(() => worker.StartAsync(CancellationToken.None), exitsAfterwards: false);

    public Task StopAsync()
    {
        IsLeaving = true;
        return RunOrExitAsync(() => worker.StopAsync(CancellationToken.None), exitsAfterwards: true);
    }

    private async Task RunOrExitAsync(Func<Task> work, bool exitsAfterwards)
    {
        try
        {
            await RunAsync(work);
            if (exitsAfterwards)
                Process.Exit();
        }
        catch (LeaseStoreException failure)
        {
            Process.World.Trace.Add(TraceKind.Process, Name, $"fails: {failure.Message}");
            Process.Exit();
        }
        catch (Exception failure)
        {
            application.Report.Failed(failure);
        }
    }

    private StreamConsumerOptions OptionsOf(ConsumerProgram program)
    {
        var options = new StreamConsumerOptions
        {
            ApplicationName = application.Name,
            WorkerId = Id,
            Streams = [.. application.Streams],
            AutoCheckpoint = program.AutoCheckpoint,
            GetRecordsLimit = program.BatchLimit,
            IdleTime = TimeSpan.FromMilliseconds(500),
            OnReport = application.Judge,
        };
        options.Poison.MaxAttempts = 2;
        options.Poison.MaxBackoff = TimeSpan.FromSeconds(1);
        if (!program.SkipsPoison)
            return options;
        options.Poison.Action = PoisonAction.Skip;
        options.Poison.OnSkip = (poison, _) =>
        {
            application.Ledger.Finish(poison.Stream, poison.Shard, [poison.Record]);
            return ValueTask.CompletedTask;
        };
        return options;
    }
}
