/// <summary>What the last release cannot compile.</summary>
internal static class Additions
{
    public static void Register(IServiceCollection services) => services.AddEntity<Job>();

    public static void Map(WebApplication app)
    {
        app.MapPost("/players/{player}/at", (string player, EntityClient entities) => entities.Get<Player>(player).ScoreAsync())
            .WithIdempotencyKeyAt<Player>("player");
        app.MapPost("/jobs/{job}", (string job, EntityClient entities) => entities.Get<Job>(job).FinishAsync());
        app.MapGet("/jobs/{job}", (string job, EntityClient entities, CancellationToken aborted) =>
            entities.Get<Job>(job).WaitForFinishedAsync(Timeout.InfiniteTimeSpan, aborted));
    }
}

public sealed class Job : Entity<long>
{
    /// <summary>Notes the Unix time in microseconds, which is shortly before its commit.</summary>
    public void Finish() => State = (Now - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

    [Awaitable]
    public long? Finished() => State == 0 ? null : State;
}
