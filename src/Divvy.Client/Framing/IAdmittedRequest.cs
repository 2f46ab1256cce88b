namespace Divvy.Client.Framing;

/// <summary>A request that was admitted to a shard. Dispose it when the request has ended.</summary>
internal interface IAdmittedRequest : IDisposable
{
    /// <summary>Whether the response may still be sent (R19).</summary>
    bool MayRelease();
}
