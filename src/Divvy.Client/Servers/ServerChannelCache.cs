using System.Collections.Concurrent;
using Divvy.Rpc.Client;

namespace Divvy.Client.Servers;

/// <summary>One set of channels for each list of servers and credentials that an application names, shared by its host
/// and its routers, disposed with the application.</summary>
internal sealed class ServerChannelCache : IAsyncDisposable
{
    private readonly ConcurrentDictionary<(string Servers, ServerCredentials? Shown), Lazy<ServerChannels>> sets = [];

    public ServerChannels Get(IEnumerable<Uri> servers, ServerCredentials credentials)
    {
        Uri[] list = [.. servers];
        var (names, shown) = (string.Join(' ', list.Select(server => server.AbsoluteUri)), credentials.OrVariables());
        var set = sets.GetValueOrDefault((names, null)) ?? sets.GetOrAdd(
            (names, shown), _ => new(() => ServerChannels.Connect(list, new() { Credentials = shown })));
        return set.Value;
    }

    /// <summary>Has a server of this process reached without the network.</summary>
    public ServerChannelCache With(Uri server, ServerChannels channels)
    {
        sets[(server.AbsoluteUri, null)] = new Lazy<ServerChannels>(channels);
        return this;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var set in sets.Values.Where(set => set.IsValueCreated))
            await set.Value.DisposeAsync().ConfigureAwait(false);
    }
}
