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
        await target.ApplyAsync([.. changes.Select(Parse)], default);
    }

    public ValueTask DisposeAsync() => Services.DisposeAsync();

    private EntityChange<List<string>> Parse(string change) => change.Split('=') is [var key, var notes]
        ? new(key, version, [.. notes.Split(',', StringSplitOptions.RemoveEmptyEntries)], false)
        : new(change, version, null!, true);
}
