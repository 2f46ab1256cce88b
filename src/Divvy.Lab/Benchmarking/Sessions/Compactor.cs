using Divvy.Lab.Benchmarking.Channels;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Google.Protobuf;

namespace Divvy.Lab.Benchmarking.Sessions;

/// <summary>Compacts a store up to so many revisions before the newest.</summary>
internal sealed class Compactor(BenchSession session, int keptRevisions)
{
    /// <summary>Any key tells the current revision; this is the one that etcd's tool reads.</summary>
    private static readonly RangeRequest probe = new() { Key = ByteString.CopyFromUtf8("foo") };

    private long compacted;

    public async Task CompactAsync(CancellationToken cancellationToken)
    {
        var answer = await UnaryCall.MakeAsync(session.Any, EtcdMethods.Range, probe, cancellationToken);
        var revision = answer.Header.Revision - keptRevisions;
        if (revision <= compacted)
            return;
        await UnaryCall.MakeAsync(session.Any, EtcdMethods.Compact, new() { Revision = revision }, cancellationToken);
        compacted = revision;
    }
}
