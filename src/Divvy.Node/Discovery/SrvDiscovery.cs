using DnsClient;

namespace Divvy.Node.Discovery;

/// <summary>The targets and ports of a name's SRV records, which .NET's own resolver does not ask for.</summary>
internal sealed class SrvDiscovery(string name, LookupClientOptions options) : INodeDiscovery
{
    private readonly LookupClient client = new(options);

    public async ValueTask<IReadOnlyList<string>> FindAsync(CancellationToken cancellationToken)
    {
        var answer = await client.QueryAsync(name, QueryType.SRV, cancellationToken: cancellationToken);
        return answer.HasError
            ? throw new IOException($"SRV records of {name}, which must be a full name: {answer.ErrorMessage}")
            : [.. answer.Answers.SrvRecords().Select(record => $"{record.Target.Value.TrimEnd('.')}:{record.Port}")];
    }
}
