using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities;

/// <summary>Runs a method inside the filters, and after the activation of its object.</summary>
internal sealed class FilteredCall(EntityTurn turn, Entity entity)
{
    private readonly TurnFilterContext context = new(turn);
    private Exception? ofMethod;

    /// <summary>Whether a turn needs more than its method.</summary>
    public static bool IsNeeded(EntityTurn turn) =>
        turn.Context.Filters.Count > 0 || turn.Hosted!.Type.Traits.HasActivation;

    /// <summary>Whether a filter has denied the turn.</summary>
    public bool IsDenial(Exception failure) => failure is UnauthorizedAccessException && failure != ofMethod;

    public Task RunAsync() => RunFromAsync(0);

    private async Task RunFromAsync(int index)
    {
        if (index == turn.Context.Filters.Count)
        {
            await InvokeAsync().ConfigureAwait(true);
            return;
        }

        var filter = (ITurnFilter)turn.Services.GetRequiredService(turn.Context.Filters[index]);
        Task? inner = null;
        await filter.InvokeAsync(context, () => inner = inner is null ? RunFromAsync(index + 1) : throw Misused(filter))
            .ConfigureAwait(true);
        await (inner ?? throw Misused(filter)).ConfigureAwait(true);
    }

    private async Task InvokeAsync()
    {
        try
        {
            if (turn.Hosted!.Type.Traits.HasActivation)
                await entity.ActivateAsync(turn).ConfigureAwait(false);
            // A filter or the activation can have left the turn's thread.
            if (SynchronizationContext.Current != turn.Thread)
                await turn.Thread.Switch();
            await turn.Method!.Invoke(entity, turn).ConfigureAwait(true);
        }
        catch (Exception failure)
        {
            ofMethod = failure;
            throw;
        }
    }

    private static InvalidOperationException Misused(ITurnFilter filter) =>
        new($"The filter {filter.GetType().Name} must run the turn exactly once, or throw.");
}
