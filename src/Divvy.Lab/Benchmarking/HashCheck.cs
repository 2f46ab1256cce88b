using Divvy.Commands.Output;
using Divvy.Lab.Benchmarking.Channels;
using Divvy.Lab.Benchmarking.Sessions;
using Divvy.Rpc;

namespace Divvy.Lab.Benchmarking;

/// <summary><c>--check-hashkv</c>: the hash of everything up to one revision, from every endpoint. etcd's tool prints
/// that of its first endpoint; this one compares.</summary>
internal static class HashCheck
{
    /// <exception cref="CommandException">The hashes differ.</exception>
    public static async Task RunAsync(BenchSession session, CommandConsole console, CancellationToken cancellationToken)
    {
        var status = await UnaryCall.MakeAsync(session.Any, EtcdMethods.Status, new(), cancellationToken);
        var revision = status.Header.Revision;
        var hashes = new List<(string Endpoint, uint Hash)>();
        foreach (var endpoint in session.Endpoints)
        {
            await using var channel = await session.DialAsync(endpoint, cancellationToken);
            var answer = await UnaryCall.MakeAsync(
                channel, EtcdMethods.HashKV, new() { Revision = revision }, cancellationToken);
            hashes.Add((endpoint.Authority, answer.Hash));
        }

        foreach (var (endpoint, hash) in hashes)
        {
            await console.Error.WriteLineAsync(
                $"hash of {endpoint} at revision {revision}: {hash}", CancellationToken.None);
        }
        if (hashes.Select(entry => entry.Hash).Distinct().Skip(1).Any())
            throw new CommandException(ExitCode.Failed, $"the endpoints hold different data at revision {revision}");
    }
}
