using System.Net;
using System.Net.Sockets;
using System.Security.Claims;
using System.Security.Cryptography.X509Certificates;
using System.Text.Encodings.Web;
using Divvy.Client.AspNetCore;
using Divvy.Client.Calls;
using Divvy.Client.Hosting;
using Divvy.Client.Tests.Calls;
using Divvy.Client.Tests.EndToEnd;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Divvy.Client.Tests.Peers;

/// <summary>A real server and two instances of an application with a login by <c>X-User</c>, and <c>AllowedHosts</c>.</summary>
internal sealed class GuardedCluster() : LocalCluster("counters")
{
    public const string HostName = "shop.example";
    public const int Shards = 4;

    private readonly TestAuthority authority = new();

    public bool HasTls { get; init; }

    public Action<WebApplicationBuilder>? Configure { get; init; }

    /// <summary>The middleware, and further endpoints.</summary>
    public Action<WebApplication>? Use { get; init; }

    /// <summary>A key of the first instance.</summary>
    public string Key => Instances[0].FindOwnedKey();

    public async Task<GuardedCluster> StartAsync()
    {
        Own(authority);
        await StartServerAsync();
        await CreateNamespaceAsync(Shards);
        foreach (var id in new[] { "a", "b" })
            await StartInstanceAsync(id);
        await SettledAsync(Instances, Shards);
        return this;
    }

    public ShardHost Host(int instance) => Instances[instance].GetHost();

    public ShardCaller Caller(int instance) => CallApplication.Caller(Instances[instance]);

    /// <summary>A public caller at 127.0.0.9.</summary>
    public HttpClient Client(int instance, string? certificate = null)
    {
        var handler = HandlerOf(certificate);
        handler.ConnectCallback = async (context, cancellationToken) =>
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(IPAddress.Parse("127.0.0.9"), 0));
            await socket.ConnectAsync(context.DnsEndPoint, cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        };
        return Own(new HttpClient(handler)
        {
            BaseAddress = new Uri(Instances[instance].Urls.Single()),
            DefaultRequestHeaders = { Host = HostName },
        });
    }

    /// <summary>Sends a GET with headers that are written <c>Name: value</c>.</summary>
    public async Task<(int Status, string Body)> GetAsync(int instance, string path, params string[] headers)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path);
        foreach (var header in headers.Select(header => header.Split(": ", 2)))
            request.Headers.TryAddWithoutValidation(header[0], header[1]);
        using var response = await Client(instance).SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        var status = (int)response.StatusCode;
        return (status, status == StatusCodes.Status101SwitchingProtocols ? "" : await response.Content.ReadAsStringAsync());
    }

    private SocketsHttpHandler HandlerOf(string? certificate) => new()
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        SslOptions =
        {
            ClientCertificates = certificate is null ? null : [authority.Issue(certificate)],
            RemoteCertificateValidationCallback = (_, shown, _, _) => shown?.Issuer == authority.Certificate.Subject,
        },
    };

    private Task<WebApplication> StartInstanceAsync(string id)
    {
        var builder = TestInstance.CreateBuilder<CounterHandler>(
            "counters", id, Address, options => options.PeerHandler = HasTls ? HandlerOf($"instance-{id}") : null);
        builder.Configuration["AllowedHosts"] = HostName;
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen =>
        {
            if (HasTls)
                listen.UseHttps(TlsOf(authority.Issue(id)));
        }));
        builder.Services.AddShardCalls("counters");
        builder.Services.AddShardCallHandler<Work, string>((_, _, _) => new(id));
        builder.Services.AddSingleton<IDataProtectionProvider>(new EphemeralDataProtectionProvider());
        builder.Services.AddAuthentication("user").AddScheme<AuthenticationSchemeOptions, UserHandler>("user", null);
        builder.Services.AddAuthorization();
        Configure?.Invoke(builder);
        return RunAsync(builder, Map);
    }

    private void Map(WebApplication app)
    {
        Use?.Invoke(app);
        app.MapGet("/count/{key}", (Shard shard, CounterHandler counters) => counters.Increment(shard.Id, shard.Key!))
            .RequireShard("key");
        app.MapGet("/caller/{key}", (HttpContext http) =>
            $"{http.Connection.RemoteIpAddress} {http.Request.Scheme} {http.Request.Host} {http.Connection.ClientCertificate?.Subject}".Trim())
            .RequireShard("key");
        app.MapGet("/headers/{key}", (HttpRequest request) =>
            string.Join('\n', request.Headers.Select(header => $"{header.Key}: {header.Value}").Order()))
            .RequireShard("key");
    }

    private static HttpsConnectionAdapterOptions TlsOf(X509Certificate2 certificate) => new()
    {
        ServerCertificate = certificate,
        ClientCertificateMode = ClientCertificateMode.AllowCertificate,
        ClientCertificateValidation = (_, _, _) => true,
    };

    private sealed class UserHandler(IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory logs, UrlEncoder encoder)
        : AuthenticationHandler<AuthenticationSchemeOptions>(options, logs, encoder)
    {
        protected override Task<AuthenticateResult> HandleAuthenticateAsync() => Task.FromResult(
            Request.Headers["X-User"] is [{ } user]
                ? AuthenticateResult.Success(new(new(new ClaimsIdentity([new(ClaimTypes.Name, user)], "user")), "user"))
                : AuthenticateResult.NoResult());
    }
}
