namespace Divvy.Client.Calls.Server;

/// <summary>The authorization of a kind of call whose policy depends on the request.</summary>
internal interface IRequestGuards<TRequest>
{
    /// <summary>All guards that have a policy. They are evaluated once for each connection.</summary>
    IReadOnlyList<CallGuard> All { get; }

    /// <summary>Names the part of a serialized request that only a host may send; null: it has none.</summary>
    string? FindReservedForHosts(ReadOnlySpan<byte> payload);

    /// <summary>The guards that a request must pass.</summary>
    /// <param name="request">The request.</param>
    /// <param name="isFromHost">Whether the caller is an instance of the namespace.</param>
    IEnumerable<CallGuard> Of(TRequest request, bool isFromHost);
}
