using Npgsql;

namespace Divvy.PostgreSql;

/// <summary>A request that has a statement to itself. Repeating it is harmless, so it is never in doubt.</summary>
internal sealed class SingleTrip<TResult> : IRoundTrip<Func<NpgsqlConnection, Task<TResult>>, TResult>
{
    public bool Writes => false;

    public bool CanJoin(
        List<Func<NpgsqlConnection, Task<TResult>>> group, Func<NpgsqlConnection, Task<TResult>> next) => false;

    public async Task<TResult[]> RunAsync(
        NpgsqlConnection connection, List<Func<NpgsqlConnection, Task<TResult>>> group) =>
        [await group[0](connection).ConfigureAwait(false)];
}
