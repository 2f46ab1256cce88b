using Divvy.Client.Calls;
using Divvy.Client.Hosting;
using Microsoft.AspNetCore.Http;

namespace Divvy.Entities;

/// <summary>Ends a wait for an outcome or for events as soon as it would hold up the stop of this instance, or the move
/// of the shard in which its request runs. A turn or an effect holds up neither.</summary>
internal sealed class WaitScope : IDisposable
{
    /// <summary>A worker that begins its wait again must not spin until the host stops it.</summary>
    private static readonly TimeSpan lateDelay = TimeSpan.FromMilliseconds(100);

    private readonly TimeProvider time;
    private readonly bool hasBegunLate;
    private readonly CancellationToken own;
    private readonly CancellationTokenSource end;

    /// <param name="transport">The namespace that is waited for.</param>
    /// <param name="own">The caller's token.</param>
    /// <param name="clientLeft">Ends the wait too.</param>
    public WaitScope(EntityTransport transport, CancellationToken own, CancellationToken clientLeft = default)
    {
        time = transport.Time;
        this.own = own;
        end = EntityTurn.Current is { IsRunning: true } || EffectRun.Current is not null
            ? CancellationTokenSource.CreateLinkedTokenSource(own)
            : CancellationTokenSource.CreateLinkedTokenSource(
                own, transport.Stopping, RequestKey.Current?.Leaving ?? default, clientLeft);
        hasBegunLate = end.IsCancellationRequested;
    }

    public CancellationToken Token => end.Token;

    /// <summary>Awaits a step of the wait that has got <see cref="Token"/>.</summary>
    /// <exception cref="OperationCanceledException">The caller has cancelled, or the wait is handed back.</exception>
    public async ValueTask<T> AwaitAsync<T>(ValueTask<T> step)
    {
        try
        {
            return await step.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            throw await ExplainEndAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Returns the exception to throw after <see cref="Token"/> was cancelled.</summary>
    public async Task<Exception> ExplainEndAsync()
    {
        if (own.IsCancellationRequested)
            return new OperationCanceledException(own);
        // The caller's code must not continue within the host's announcement of its stop.
        await Task.Delay(hasBegunLate ? lateDelay : TimeSpan.Zero, time, own)
            .ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        return new HandedBackException();
    }

    public void Dispose()
    {
        end.CancelSafely();
        end.Dispose();
    }

    /// <summary>A background service ends quietly with it, and an HTTP client is told to retry.</summary>
    private sealed class HandedBackException()
        : OperationCanceledException(
            "The wait has ended, because this instance is stopping or its shard is moving. Repeat it."),
            IHttpFailure
    {
        public (int Status, string Title)? Response =>
            (StatusCodes.Status503ServiceUnavailable, nameof(EntityFailure.Unavailable));
    }
}
