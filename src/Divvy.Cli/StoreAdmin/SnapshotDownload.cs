using System.Security.Cryptography;
using Divvy.Cli.Files;
using Divvy.Commands.Output;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;

namespace Divvy.Cli.StoreAdmin;

/// <summary>Receives a snapshot into a file, which gets its name only when all of it is there and its checksum
/// holds.</summary>
internal static class SnapshotDownload
{
    /// <summary>Returns the file's length.
    /// <exception cref="CommandException">The file exists or cannot be written, the endpoint failed, or what came is
    /// not what was sent.</exception></summary>
    public static async Task<long> SaveAsync(
        StoreClient client, string path, Action<double> progress, CancellationToken cancel)
    {
        var length = 0L;
        await PrivateFile.CreateAsync(path, async file =>
        {
            await ReceiveAsync(client, file, progress, cancel);
            length = file.Length;
        });
        return length;
    }

    private static async Task ReceiveAsync(
        StoreClient client, Stream file, Action<double> progress, CancellationToken cancel)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        // The last 32 bytes are the checksum of those before: they are held back until it is known which they are.
        var held = Array.Empty<byte>();
        await client.StreamAsync(client.Endpoints[0], EtcdMethods.Snapshot, new SnapshotRequest(), Take, cancel);
        if (held.Length < SHA256.HashSizeInBytes || !hash.GetHashAndReset().AsSpan().SequenceEqual(held))
        {
            throw new CommandException(
                ExitCode.Failed, $"{client.Endpoints[0].Authority} sent a snapshot whose checksum does not match");
        }

        async ValueTask Take(SnapshotResponse piece)
        {
            byte[] known = [.. held, .. piece.Blob.Span];
            var certain = Math.Max(0, known.Length - SHA256.HashSizeInBytes);
            hash.AppendData(known.AsSpan(0, certain));
            held = known[certain..];
            await file.WriteAsync(piece.Blob.Memory, cancel);
            progress(file.Position / Math.Max(1, (double)file.Position + piece.RemainingBytes));
        }
    }
}
