namespace Divvy.Client.Hosting.WarmUp;

/// <summary>Runs a path of this library once before the instance registers, so that no request waits for it to be
/// loaded and compiled. It reaches no handler of a shard.</summary>
internal interface IWarmUp
{
    /// <param name="host">The host that is about to register.</param>
    /// <param name="address">Where this very process listens.</param>
    /// <param name="cancellationToken">The time for warming up is over.</param>
    Task RunAsync(ShardHost host, string address, CancellationToken cancellationToken);
}
