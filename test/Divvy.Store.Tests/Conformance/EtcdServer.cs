using Divvy.Rpc.Client;
using Divvy.TestKit.Etcd;

namespace Divvy.Store.Tests.Conformance;

/// <summary>A real etcd, which says what is right.</summary>
public sealed class EtcdServer : ServerFixture
{
    public const string Collection = "real etcd";

    public override async Task InitializeAsync()
    {
        if (EtcdBinary.SkipReason is not null)
            return;
        var process = Own(await EtcdProcess.StartNewAsync());
        Channel = new HttpChannel(new Uri(process.Endpoint));
    }
}
