using Divvy.Client.Etcd;
using Divvy.Rpc.Client;
using Divvy.TestKit;
using Divvy.TestKit.Etcd;
using static Divvy.Client.Tests.Etcd.TestClients;

namespace Divvy.Client.Tests.Etcd;

[Trait("Category", "Slow")]
public sealed class EtcdTlsTests
{
    [EtcdFact]
    public async Task Calls_ServerCertificateOfATrustedAuthority_Pass()
    {
        using var authority = new TestAuthority();
        await using var etcd = await StartAsync(authority, requireClient: false);
        await using var client = Connect(etcd, new HttpChannelOptions { TrustedAuthorities = [authority.Certificate] });

        await client.PutAsync("a", Bytes("1"));

        (await client.GetAsync(EtcdRange.Key("a"))).First!.Text.ShouldBe("1");
    }

    [EtcdFact]
    public async Task Calls_ServerCertificateOfAnotherAuthority_FailWithoutBeingSent()
    {
        using var authority = new TestAuthority();
        using var other = new TestAuthority();
        await using var etcd = await StartAsync(authority, requireClient: false);
        var clock = new ManualTimeProvider();
        using var log = new CollectedLog();
        var http = new HttpChannelOptions { TrustedAuthorities = [other.Certificate] };
        await using var client = new EtcdClient(Options(etcd.Endpoint) with { Http = http }, clock, log);

        // A timeout during a handshake would leave the outcome unknown, so the time ends between two attempts.
        var put = client.PutAsync("a", Bytes("1"));
        await log.WaitForAsync("retrying");
        await Eventually.Until(
            () =>
            {
                clock.Advance(Patience);
                return put.IsCompleted;
            },
            "the end of the call");
        var failure = await Should.ThrowAsync<EtcdException>(put);

        failure.OutcomeUnknown.ShouldBeFalse();
        failure.Message.ShouldContain("certificate");
    }

    [EtcdFact]
    public async Task Calls_ServerWantsAClientCertificate_PassWithOneAndFailWithout()
    {
        using var authority = new TestAuthority();
        await using var etcd = await StartAsync(authority, requireClient: true);
        using var certificate = authority.Issue("client");
        await using var with = Connect(etcd, new HttpChannelOptions
        {
            TrustedAuthorities = [authority.Certificate],
            ClientCertificate = certificate,
        });
        await using var without = new EtcdClient(Options(etcd.Endpoint) with
        {
            Http = new HttpChannelOptions { TrustedAuthorities = [authority.Certificate] },
            Timeout = TimeSpan.FromSeconds(2),
        });

        (await with.PutAsync("a", Bytes("1"))).ShouldBeGreaterThan(1);
        await Should.ThrowAsync<EtcdException>(without.PutAsync("a", Bytes("2")));
    }

    private static async Task<EtcdProcess> StartAsync(TestAuthority authority, bool requireClient)
    {
        using var server = authority.Issue("server");
        return await EtcdProcess.StartNewAsync(new EtcdProcessOptions
        {
            CertificateFile = authority.WriteCertificate("server.pem", server),
            KeyFile = authority.WriteKey("server.key", server),
            TrustedCaFile = requireClient ? authority.WriteCertificate("ca.pem", authority.Certificate) : null,
        });
    }

    private static EtcdClient Connect(EtcdProcess etcd, HttpChannelOptions http) =>
        new(Options(etcd.Endpoint) with { Http = http });
}
