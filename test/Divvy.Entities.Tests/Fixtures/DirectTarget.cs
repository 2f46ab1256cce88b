using Divvy.TestKit;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests.Fixtures;

/// <summary>Gives batches to a projection's target, without a cluster.</summary>
internal sealed class DirectTarget : IAsyncDisposable
{
    private readonly HostedProjection projection;
    private long version;

    public DirectTarget(Action<IProjectionBuilder<Clerk>> register)
    {
        var builder = new ServiceCollection().AddProjection<Clerk>($"{Guid.NewGuid():N}", World.Space);
        register(builder);
        Services = builder.Services.BuildServiceProvider();
        projection = ((ProjectionBuilder)builder).Build(Services);
    }

    public ServiceProvider Services { get; }

    /// <param name="changes">Each is <c>KEY=NOTE,NOTE</c>, or only the key of a deleted entity.</param>
    public async Task ApplyAsync(params IEnumerable<string> changes)
    {
        version++;
        await using var scope = Services.CreateAsyncScope();
        var target = (IProjection<List<string>>)projection.Create(scope.ServiceProvider);
        await Eventually.Until(() => TryApplyAsync(target, [.. changes.Select(Parse)]), "a batch without a timeout");
    }

    public ValueTask DisposeAsync() => Services.DisposeAsync();

    /// <summary>A target gives up on a slow database, and relies on its caller to send the batch again.</summary>
    private static async Task<bool> TryApplyAsync(IProjection<List<string>> target, List<EntityChange<List<string>>> batch)
    {
        try
        {
            await target.ApplyAsync(batch, default);
            return true;
        }
        catch (Exception failure) when (failure.GetBaseException() is TimeoutException)
        {
            return false;
        }
    }

    private EntityChange<List<string>> Parse(string change) => change.Split('=') is [var key, var notes]
        ? new(key, version, [.. notes.Split(',', StringSplitOptions.RemoveEmptyEntries)], false)
        : new(change, version, null!, true);
}
