using System.Text;
using Amazon.Runtime;
using Divvy.Streams.Consuming;
using Divvy.Streams.Hosting;

namespace Divvy.Faulty;

/// <summary>Prints its records. One ends the process while the current directory has a file with its text as the name.</summary>
public sealed class DeadlyProcessor : IRecordProcessor
{
    public static Task RunAsync(string[] settings)
    {
        var builder = Host.CreateApplicationBuilder(settings);
        builder.Services.AddStreamConsumer<DeadlyProcessor>(options =>
        {
            options.Kinesis.Region = options.Table.Region = "us-east-1";
            options.Kinesis.Credentials = options.Table.Credentials = new BasicAWSCredentials("emulator", "emulator");
            options.OnReport = report => Console.WriteLine($"{report.Kind} {report.Record?.PartitionKey}: {report.Message}");
        });
        return builder.Build().RunAsync();
    }

    public async Task ProcessAsync(ProcessorBatch batch, CancellationToken cancellationToken)
    {
        foreach (var text in batch.Records.Select(record => Encoding.UTF8.GetString(record.Data.Span)))
        {
            // So the other shards are in the middle of a record at every crash.
            await Task.Delay(5, cancellationToken);
            if (File.Exists(text))
                Crash(File.ReadAllText(text));
            Console.WriteLine($"processed {text}");
        }

        await batch.Checkpointer.CheckpointAsync(cancellationToken);
    }

    public Task InitializeAsync(ShardStart start, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task LeaseLostAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task ShardEndedAsync(ICheckpointer checkpointer, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task ShutdownRequestedAsync(ICheckpointer checkpointer, CancellationToken cancellationToken) => Task.CompletedTask;

    private static int Crash(string how)
    {
        if (how is "failfast")
            Environment.FailFast(how);
        // Large frames keep the stack trace from displacing the output that tests read.
        Span<byte> frame = stackalloc byte[16_000];
        return Crash(how) + frame[how.Length];
    }
}
