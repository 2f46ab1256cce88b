using Divvy.Entities;

namespace Notebooks.Host;

/// <summary>Lets a turn run only for the tenant in its key, whichever service or endpoint has made the call.</summary>
public sealed class OwnTenant : ITurnFilter
{
    public Task InvokeAsync(TurnFilterContext turn, Func<Task> run)
    {
        var owner = turn.Key[..Math.Max(0, turn.Key.LastIndexOf('/'))];
        return owner == turn.CallContext.Tenant ? run() : throw new UnauthorizedAccessException("It is of another tenant.");
    }
}
