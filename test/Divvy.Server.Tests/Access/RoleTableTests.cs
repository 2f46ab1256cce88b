using System.Net;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Divvy.Access.Roles;
using Divvy.Cli.Gateways;
using Divvy.Gateway;
using Divvy.Node;
using Divvy.Server.Addresses;
using Divvy.Store.Failpoints;
using Divvy.Store.Front.JsonGateway;
using Divvy.TestKit;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.AspNetCore.Server;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.Server.Tests.Access;

/// <summary>Calls every route of a real server, node and gateway as every role. <c>REWRITE_SCENARIOS=1</c> rewrites testdata/roles.txt:
/// review the diff. The namespace that is asked for does not exist, so that being let in changes nothing.</summary>
public sealed class RoleTableTests
{
    private static readonly string?[] users = [null, .. GuardedServer.Users];

    /// <summary>What a server's middleware serves, and so is no endpoint. The last one shows that a route without a rule is for admins.</summary>
    private static readonly Route[] middleware =
    [
        .. ServerAccess.OpenPaths.Where(path => !path.StartsWith("/grpc.")).Select(path => new Route("GET", path.EndsWith('/') ? path + "{check}" : path)),
        .. GatewayRoutes.Methods.Keys.Select(path => new Route("POST", GatewayRoutes.Prefix + path)),
        new("POST", "/v3beta/kv/put"),
        new("GET", "/anything/else/at/all"),
    ];

    [Fact]
    [Trait("Category", "Slow")]
    public async Task EveryRoute_AsEveryRole_IsAsTheTableSays()
    {
        var (metrics, failpoints) = (ListenAddress.Loopback(FreePort.Probe()), ListenAddress.Loopback(FreePort.Probe()));
        await using var server = await GuardedServer.StartAsync(options => (options.Store.MetricsListen, options.Store.Failpoints) = ([metrics], failpoints));
        await using var unstarted = Builder().Build();
        unstarted.MapFailpoints(new FailpointRegistry());
        var ofServer = await RowsAsync(server, server.Url, RoutesOf(server.Server));
        var (ofAdmin, ofNodePort) = await RowsOfNodeAsync(server);
        ofAdmin.ShouldBe(ofServer, "a node's admin port differs from a server's, so it needs a section of its own");

        string[] table =
        [
            .. Section("a server, and a node's Admin port", ofServer),
            .. Section("--http of divvy gateway", await RowsOfGatewayAsync(server)),
            .. Section("a server's --metrics-listen", await RowsAsync(server, new($"http://{metrics}"), MetricsPort.Paths.Select(path => new Route("GET", path)))),
            .. Section("a server's --failpoints", await RowsAsync(server, new($"http://{failpoints}"), RoutesOf(unstarted))),
            .. Section("the node port, without a secret or certificates", ofNodePort),
        ];

        if (Environment.GetEnvironmentVariable("REWRITE_SCENARIOS") == "1")
            await File.WriteAllLinesAsync(TablePath(), table[..^1]);
        var written = await File.ReadAllLinesAsync(TablePath());
        table.Except(written).ShouldBeEmpty("these rows are not in the table");
        written.ShouldBe(table[..^1]);
    }

    private static string[] Section(string port, List<string> rows) =>
        [$"{string.Join("  ", users.Select(user => user ?? "nobody"))}  route, about the namespace game, at {port}", .. rows, ""];

    private static WebApplicationBuilder Builder(params string[] settings)
    {
        var builder = WebApplication.CreateSlimBuilder([.. settings, "urls=http://127.0.0.1:0"]);
        builder.Logging.ClearProviders();
        return builder;
    }

    private static async Task<(List<string> Admin, List<string> NodePort)> RowsOfNodeAsync(GuardedServer server)
    {
        var (builder, admin) = (Builder(), $"127.0.0.1:{FreePort.Probe()}");
        builder.AddShardNode("default", node => (node.Address, node.Admin, node.Access, node.DataDirectory, node.SessionTtl) =
            ($"127.0.0.1:{FreePort.Probe()}", admin, server.Options.Access, server.Folder.File("node"), TimeSpan.FromSeconds(20)));
        await using var application = builder.Build();
        await application.StartAsync().WaitAsync(Eventually.Patience);
        var node = application.Services.GetRequiredService<ShardNode>();
        Route[] greetings = [new("GET", ShardNode.GreetingPath), new("POST", ShardNode.GreetingPath)];
        var rows = (await RowsAsync(server, new($"http://{admin}"), RoutesOf(node.Server!)), await RowsAsync(server, new($"http://{node.Address}"), greetings));
        await application.StopAsync();
        return rows;
    }

    private static async Task<List<string>> RowsOfGatewayAsync(GuardedServer server)
    {
        var builder = Builder();
        builder.Services.AddShardGateway("game", _ => { }, router => router.Servers = [server.Url]);
        await using var callers = builder.Build();
        await using var operators = OperatorPort.Build(Builder(), callers.Services, server.Options.Access);
        await operators.StartAsync();
        return await RowsAsync(server, new(operators.Urls.Single()), [.. RoutesOf(operators), new("GET", "/anything/else")]);
    }

    private static List<Route> RoutesOf(ShardServer server)
    {
        var routes = RoutesOf(server.Application);
        routes.Where(route => (server.Door!.RuleOfPath(route.Path, 0) ?? route.Endpoint!.Metadata.GetMetadata<AccessRule>()) is null)
            .Select(route => route.Path).ShouldBeEmpty("these routes have no AccessRule");
        return [.. routes, .. middleware];
    }

    /// <summary>gRPC's responses for methods that do not exist are left out.</summary>
    private static List<Route> RoutesOf(IEndpointRouteBuilder application) =>
    [
        .. from endpoint in application.DataSources.SelectMany(source => source.Endpoints).OfType<RouteEndpoint>()
           where !PathOf(endpoint).Contains("{unimplemented")
           from method in endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? ["GET"]
           select new Route(method, PathOf(endpoint), endpoint),
    ];

    private static async Task<List<string>> RowsAsync(GuardedServer server, Uri port, IEnumerable<Route> routes)
    {
        List<string> rows = [];
        foreach (var (method, path, endpoint) in routes.OrderBy(route => $"{route.Path} {route.Method}", StringComparer.Ordinal))
        {
            var row = "";
            var grpc = endpoint?.Metadata.GetMetadata<GrpcMethodMetadata>();
            var url = new Uri(port, Regex.Replace(path.Replace("{ns}", "game"), "{.*?}", "1"));
            foreach (var user in users)
            {
                // etcd's JSON gateway gets a body that cannot be read, so that no method runs.
                var request = server.Request(user, method, url.AbsoluteUri, path.StartsWith("/v3") ? "]" : "{}");
                var isIn = grpc is null ? await IsLetInAsync(server, request) : await IsLetInAsync(server, request, grpc);
                row += (isIn ? "yes" : "-").PadRight((user ?? "nobody").Length + 2);
            }
            rows.Add($"{row}{(grpc is null ? method : "gRPC")} {path}");
        }
        return [.. rows.Distinct()];
    }

    private static string TablePath([CallerFilePath] string source = "") => Path.Combine(Path.GetDirectoryName(source)!, "testdata", "roles.txt");

    private static string PathOf(RouteEndpoint endpoint) => "/" + endpoint.RoutePattern.RawText!.Trim('/');

    private static async Task<bool> IsLetInAsync(GuardedServer server, HttpRequestMessage request)
    {
        using var answer = await server.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        return answer.StatusCode is not (HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden)
            && answer.Headers.Location?.OriginalString.Contains("?next=") != true;
    }

    /// <summary>Methods of others than Divvy get a message that cannot be read, so that none of them runs.</summary>
    private static async Task<bool> IsLetInAsync(GuardedServer server, HttpRequestMessage request, GrpcMethodMetadata grpc)
    {
        var type = ((IMessage)Activator.CreateInstance(grpc.Method.GetType().GenericTypeArguments[0])!).Descriptor;
        byte[] message = grpc.Method.ServiceName.StartsWith("divvy.") ? AboutGame(type).ToByteArray() : [0xff];
        (request.Version, request.VersionPolicy) = (HttpVersion.Version20, HttpVersionPolicy.RequestVersionExact);
        request.Content = new ByteArrayContent([0, 0, 0, 0, (byte)message.Length, .. message]) { Headers = { ContentType = new("application/grpc") } };
        using var answer = await server.Http.SendAsync(request);
        return answer.Headers.Concat(answer.TrailingHeaders).Single(header => header.Key.Equals("grpc-status", StringComparison.OrdinalIgnoreCase))
            .Value.Single() is not ("7" or "16");
    }

    private static IMessage AboutGame(MessageDescriptor type)
    {
        var message = type.Parser.ParseFrom(ByteString.Empty);
        var field = type.FindFieldByName("namespace") ?? type.Fields[1];
        field.Accessor.SetValue(message, field.FieldType == FieldType.Message ? AboutGame(field.MessageType) : "game");
        return message;
    }

    private sealed record Route(string Method, string Path, RouteEndpoint? Endpoint = null);
}
