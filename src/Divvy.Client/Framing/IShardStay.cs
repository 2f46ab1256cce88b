namespace Divvy.Client.Framing;

/// <summary>A request's stay in a shard. Disposing ends it.</summary>
internal interface IShardStay : IDisposable
{
    /// <summary>Whether the response may still leave (R19).</summary>
    bool MayRelease();
}
