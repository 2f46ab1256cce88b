using Microsoft.AspNetCore.Http.Features;

namespace Divvy.Simulation.Network;

/// <summary>The head of a response, and who wants to know when it starts and when it has left.</summary>
internal sealed class SimHttpResponseFeature : HttpResponseFeature
{
    private readonly Stack<(Func<object, Task> Callback, object State)> starting = new();
    private readonly Stack<(Func<object, Task> Callback, object State)> completed = new();

    public override void OnStarting(Func<object, Task> callback, object state) => starting.Push((callback, state));

    public override void OnCompleted(Func<object, Task> callback, object state) => completed.Push((callback, state));

    /// <summary>The headers are about to be sent.</summary>
    public Task StartAsync() => RunAsync(starting);

    /// <summary>The response has left.</summary>
    public Task CompleteAsync() => RunAsync(completed);

    private static async Task RunAsync(Stack<(Func<object, Task> Callback, object State)> callbacks)
    {
        while (callbacks.TryPop(out var next))
            await next.Callback(next.State).ConfigureAwait(false);
    }
}
