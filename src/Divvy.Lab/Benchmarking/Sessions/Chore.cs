using Divvy.Rpc;

namespace Divvy.Lab.Benchmarking.Sessions;

/// <summary>Calls that are repeated beside a load until this is disposed. A round that fails is told of, and the next
/// is tried all the same: a server under load refuses now and then.</summary>
internal sealed class Chore : IAsyncDisposable
{
    private readonly CancellationTokenSource stop = new();
    private readonly Task running;

    /// <param name="interval">Before each round; zero: there is none.</param>
    /// <param name="round">The calls.</param>
    /// <param name="failed">Is told why a round failed.</param>
    /// <param name="time">The clock, if not the system's.</param>
    public Chore(
        TimeSpan interval, Func<CancellationToken, Task> round, Action<string> failed, TimeProvider? time = null) =>
        running = interval == TimeSpan.Zero
            ? Task.CompletedTask
            : RunAsync(interval, round, failed, time ?? TimeProvider.System);

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await running;
        stop.Dispose();
    }

    private async Task RunAsync(
        TimeSpan interval, Func<CancellationToken, Task> round, Action<string> failed, TimeProvider time)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await Task.Delay(interval, time, stop.Token).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
                await round(stop.Token);
            }
            catch (OperationCanceledException)
            {
                return;
            }
            catch (RpcException failure)
            {
                failed(failure.Detail);
            }
        }
    }
}
