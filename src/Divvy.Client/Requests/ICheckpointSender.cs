namespace Divvy.Client.Requests;

/// <summary>The connection to a <see cref="TrustedCaller"/> in another process.</summary>
internal interface ICheckpointSender
{
    /// <summary>Waits until the caller has kept a checkpoint of its call. False: it may not have it.</summary>
    ValueTask<bool> SendAsync(uint number, ReadOnlyMemory<byte> checkpoint, CancellationToken cancellation);
}
