using Npgsql;

namespace Divvy.PostgreSql;

/// <summary>One statement that serves one or more requests.</summary>
internal interface IRoundTrip<TRequest, TResult>
{
    bool Writes { get; }

    /// <summary>Whether one more request fits into a statement.</summary>
    bool CanJoin(List<TRequest> group, TRequest next);

    /// <summary>Returns a result for each request.</summary>
    Task<TResult[]> RunAsync(NpgsqlConnection connection, List<TRequest> group);
}
