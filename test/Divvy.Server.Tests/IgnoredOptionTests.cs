using Divvy.Cli.Serving.EtcdFlags;
using Divvy.Client.Hosting;
using Divvy.Client.Routing;
using Divvy.Client.Storage;
using Divvy.Node;
using Divvy.TestKit;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Divvy.Server.Tests;

/// <summary>Options that others contradict or leave without effect. Each row has the settings, and the start of the
/// only warning, or null if they go together. CA, CERT, KEY and DIR stand for real paths.</summary>
public sealed class IgnoredOptionTests : IDisposable
{
    private readonly CollectedLog log = new(LogLevel.Warning, "Divvy");
    private readonly TestAuthority authority = new();
    private readonly TempDirectory directory = new();

    public void Dispose()
    {
        authority.Dispose();
        directory.Dispose();
    }

    [Theory]
    [InlineData("", null)]
    [InlineData("TakesRequests=false", null)]
    [InlineData("TakesRequests=false MaxHandOverBytes=65536", null)]
    [InlineData("TakesRequests=false MaxHandOverBytes=65537", "MaxHandOverBytes is ignored")]
    [InlineData("WarmUpTimeout=0", "WarmUp is ignored")]
    [InlineData("QueueLimit=0", null)]
    [InlineData("QueueLimit=0 TotalQueueLimit=5", "TotalQueueLimit is ignored")]
    [InlineData("MaxHandOverBytes=0", null)]
    [InlineData("MaxHandOverBytes=0 HandOverTimeout=1", "HandOverTimeout is ignored")]
    [InlineData("MaxHandOverBytes=0 MaxHandOverBytesHeld=5", "MaxHandOverBytesHeld is ignored")]
    [InlineData("MoveGracePeriod=11", "MoveGracePeriod (00:00:11) exceeds MaxQueueTime")]
    [InlineData("MoveGracePeriod=11 MaxQueueTime=12", null)]
    [InlineData("Credentials:AuthorityPath=CA", "Credentials:AuthorityPath is ignored")]
    [InlineData("Credentials:AuthorityPath=CA Servers=https://127.0.0.1:1", null)]
    [InlineData("Store:CacheBytes=100000", "Store:CacheBytes is ignored")]
    [InlineData("Store:CacheBytes=100000 Store:Loading=OnDemand", null)]
    [InlineData("Store:Schema=shop", "Store:Schema is ignored")]
    [InlineData("Store:ConnectionString=", "Store:ConnectionString is ignored: it is empty")]
    [InlineData("Store:ConnectionStringFile=", "Store:ConnectionStringFile is ignored: it is empty")]
    [InlineData("Store:ClusterName=", "Divvy:Store:ClusterName is present but empty")]
    [InlineData("Credentials:Token=", "Divvy:Credentials:Token is present but empty")]
    [InlineData("Zone=", null)]
    public void Host_WithSettings_WarnsOfThoseWithoutEffect(string settings, string? warning)
    {
        var builder = CreateBuilder("Divvy", $"Servers=127.0.0.1:1 {settings}");
        builder.Services.AddShardStore("game").AddShardHost<Handler>("game", options => options.WarmUp = (_, _) => Task.CompletedTask);
        using var application = builder.Build();

        application.Services.GetRequiredService<ShardHost>();

        ShouldWarn(warning);
    }

    [Theory]
    [InlineData("", 5, null)]
    [InlineData("DrainTimeout=60", 60, null)]
    [InlineData("DrainTimeout=60", 30, "DrainTimeout")]
    [InlineData("Address=10.0.0.7", 30, "Address")]
    public async Task Worker_ThatStarts_WarnsOfWhatItsApplicationIgnores(string settings, int shutdown, string? ignored)
    {
        var builder = CreateBuilder("Divvy", $"Servers=127.0.0.1:1 TakesRequests=false {settings}");
        builder.Services.AddShardHost<Handler>("game").Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromSeconds(shutdown));
        using var application = builder.Build();

        await application.StartAsync();

        var warned = log.Lines.Where(line => line.Contains(" is ignored")).Select(line => line.Split(' ')[0]);
        warned.SingleOrDefault().ShouldBe(ignored);
    }

    [Fact]
    public void Store_WithAConnectionStringAndItsFile_Warns()
    {
        var builder = CreateBuilder("Divvy", "Servers=127.0.0.1:1 Store:ConnectionString=a Store:ConnectionStringFile=b");
        builder.Services.AddShardStore("game").Configure<ShardStoreOptions>(options => options.Engine = _ => throw new NotSupportedException());
        using var application = builder.Build();

        Should.Throw<InvalidOperationException>(() => application.Services.GetRequiredService<ShardHost>());

        ShouldWarn("Store:ConnectionString is ignored");
    }

    [Theory]
    [InlineData("", null)]
    [InlineData("Credentials:AuthorityPath=CA", "Credentials:AuthorityPath is ignored")]
    [InlineData("Credentials:CertificatePath=CERT Credentials:KeyPath=KEY", "Credentials:CertificatePath is ignored")]
    public void Router_WithSettings_WarnsOfThoseWithoutEffect(string settings, string? warning)
    {
        var builder = CreateBuilder("Divvy", $"Servers=127.0.0.1:1 {settings}");
        builder.Services.AddShardRouter("game");
        using var application = builder.Build();

        application.Services.GetRequiredService<ShardRouter>();

        ShouldWarn(warning);
    }

    [Theory]
    [InlineData("", null)]
    [InlineData("Address=127.0.0.1 Port=7500", null)]
    [InlineData("Address=127.0.0.1:7600 Port=7500", "Node:Port")]
    [InlineData("Memberless=true", null)]
    [InlineData("Memberless=true Admin=2379", "Node:Admin")]
    [InlineData("Memberless=true MaxMembers=5", "Node:MaxMembers")]
    [InlineData("Memberless=true Address=127.0.0.1 Peers=127.0.0.1:1 DataDirectory=data", "Node:DataDirectory")]
    [InlineData("Access:UsersFile=users", "Node:Access")]
    [InlineData("Access:Anonymous=monitor Admin=off", "Node:Access")]
    [InlineData("Access:UsersFile=users Admin=2379", null)]
    [InlineData("AdminTls:CertificatePath=CERT AdminTls:KeyPath=KEY", "Node:AdminTls")]
    public void Node_WithSettings_WarnsOfThoseWithoutEffect(string settings, string? warning)
    {
        var options = new ShardNodeOptions();
        NodeSection.Bind(options, CreateBuilder("Divvy:Node", settings).Configuration);

        new NodeSettings("game", options, podAddress: null).WarnOfIgnored(log);

        ShouldWarn(warning);
    }

    [Theory]
    [InlineData("", null)]
    [InlineData("HasHttp=false", null)]
    [InlineData("HasHttp=false Http=9", "Http is ignored")]
    [InlineData("HasHttp=false HttpTls:CertificatePath=CERT HttpTls:KeyPath=KEY", "HttpTls (--http-cert) is ignored")]
    [InlineData("Connections:KeepAliveInterval=0", null)]
    [InlineData("Connections:KeepAliveInterval=0 Connections:KeepAliveTimeout=5", "Connections:KeepAliveTimeout")]
    [InlineData("Connections:KeepAliveInterval=5 Connections:KeepAliveTimeout=0", "Connections:KeepAliveInterval")]
    [InlineData("NamespaceConfig:Shards=7", "NamespaceConfig is ignored")]
    [InlineData("Namespace=a NamespaceConfig:SplitAt=4", "NamespaceConfig:SplitAt")]
    [InlineData("Namespace=a NamespaceConfig:MergeAfterMs=4", "NamespaceConfig:MergeAfterMs")]
    [InlineData("Namespace=a NamespaceConfig:SplitAt=4 NamespaceConfig:Layout=Ranges", null)]
    [InlineData("Namespace=a NamespaceConfig:ReadReplicas=1 NamespaceConfig:Standbys=1", "NamespaceConfig:ReadReplicas")]
    [InlineData("Namespace=a NamespaceConfig:ReadReplicas=1 NamespaceConfig:Mode=Affinity", "NamespaceConfig:ReadReplicas")]
    [InlineData("Etcd=127.0.0.1:1 EtcdUser=a EtcdPassword=secret", null)]
    [InlineData("Etcd=http://a:secret@127.0.0.1:1", "The user in the URL of Etcd is ignored")]
    [InlineData("Etcd=127.0.0.1:1 EtcdCredentials:AuthorityPath=CA", "EtcdCredentials")]
    [InlineData("Etcd=https://127.0.0.1:1 EtcdCredentials:AuthorityPath=CA", null)]
    [InlineData("Etcd=127.0.0.1:1 Store:DataDirectory=data", "Store:DataDirectory is ignored")]
    [InlineData("Etcd=127.0.0.1:1 Store:RetainedTime=1h", "Store:RetainedTime is ignored")]
    [InlineData("Etcd=127.0.0.1:1 Store:MetricsListen=9", "Store:MetricsListen is ignored")]
    [InlineData("EtcdUser=a EtcdPassword=secret", "The login for etcd")]
    [InlineData("EtcdCredentials:AuthorityPath=CA", "EtcdCredentials")]
    [InlineData("Store:PeerSecretFile=file", "Store:PeerSecretFile")]
    [InlineData("Store:PeerTls:KeyPath=KEY", "Store:PeerTls")]
    [InlineData("Store:PeerSecretFile=file Store:PeerUrls=http://127.0.0.1:1", null)]
    [InlineData("Store:TokenTtl=1m", null)]
    [InlineData("Store:TokenTtl=1m Store:Tokens=jwt,sign-method=ES256,priv-key=KEY", "Store:TokenTtl")]
    [InlineData("Etcd=", "Divvy:Server:Etcd is present but empty")]
    [InlineData("Store:DataDirectory=", "Divvy:Server:Store:DataDirectory is present but empty")]
    [InlineData("Store:Peers=", "Divvy:Server:Store:Peers is present but empty")]
    public void Server_WithSettings_WarnsOfThoseWithoutEffect(string settings, string? warning)
    {
        var options = ServerOptions(settings);

        ShardServerOptionsValidator.Check(options, log);

        ShouldWarn(warning);
        $"{log.Text} {options.Etcd}".ShouldNotContain("secret@");
    }

    [Theory]
    [InlineData("Etcd=127.0.0.1:1 EtcdUser=a", "EtcdUser needs EtcdPassword or EtcdPasswordFile")]
    [InlineData("Etcd=127.0.0.1:1 EtcdPassword=b", "the password for etcd needs EtcdUser")]
    [InlineData("Etcd=127.0.0.1:1 EtcdUser=a EtcdPassword=b EtcdPasswordFile=KEY", "set only one of")]
    [InlineData("Etcd=127.0.0.1:1 EtcdUser=a EtcdPasswordFile=missing", "cannot read missing")]
    [InlineData("Store:Join=http://127.0.0.1:1", "Store:Join needs Store:DataDirectory")]
    [InlineData("Store:Join=http://127.0.0.1:1 Store:DataDirectory=DIR", "Store:Join needs Store:PeerUrls")]
    public async Task Server_ThatCannotWork_DoesNotStart(string settings, string error)
    {
        var starting = ShardServer.StartAsync(ServerOptions(settings), log, default);

        (await Should.ThrowAsync<ShardServerException>(starting.Within("the error"))).Message.ShouldStartWith(error);
    }

    [Theory]
    [InlineData("--auto-compaction-mode revision", 1)]
    [InlineData("--auto-compaction-mode revision --auto-compaction-retention 0", 1)]
    [InlineData("--auto-compaction-mode revision --auto-compaction-retention 9", 0)]
    public void CompactionMode_WithoutRetention_GetsANote(string flags, int notes) =>
        new Translation(["server", .. flags.Split(' ')], _ => null).Notes.Count(note => note.Contains("has no effect")).ShouldBe(notes);

    private ShardServerOptions ServerOptions(string settings)
    {
        var builder = CreateBuilder("Divvy:Server", settings);
        builder.Services.AddDivvyServer();
        using var application = builder.Build();
        return application.Services.GetRequiredService<IOptions<ShardServerOptions>>().Value;
    }

    private HostApplicationBuilder CreateBuilder(string section, string settings)
    {
        var (certificate, key, trusted) = authority.Files("client");
        var filled = settings.Replace("=CA", $"={trusted}").Replace("=CERT", $"={certificate}").Replace("=KEY", $"={key}").Replace("=DIR", $"={directory.Path}");
        string[] arguments = [.. filled.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(one => $"{section}:{one}")];
        var builder = Host.CreateEmptyApplicationBuilder(new() { Args = arguments });
        builder.Services.AddSingleton<ILoggerFactory>(log);
        return builder;
    }

    private void ShouldWarn(string? warning)
    {
        if (warning is null)
            log.Lines.ShouldBeEmpty();
        else
            log.Lines.ShouldHaveSingleItem().ShouldStartWith(warning);
    }

    private sealed class Handler : IShardHandler;
}
