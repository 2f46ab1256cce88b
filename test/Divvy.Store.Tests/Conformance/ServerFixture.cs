using Divvy.Rpc;
using Divvy.TestKit;

namespace Divvy.Store.Tests.Conformance;

/// <summary>Starts a server for a collection of tests, and disposes of what it owns.</summary>
public abstract class ServerFixture : DisposableGroup, IServer, IAsyncLifetime
{
    public IRpcChannel Channel
    {
        get => field ?? throw new InvalidOperationException("the server was not started");
        protected set => field = Own(value);
    }

    public abstract Task InitializeAsync();

    async Task IAsyncLifetime.DisposeAsync() => await DisposeAsync();
}
