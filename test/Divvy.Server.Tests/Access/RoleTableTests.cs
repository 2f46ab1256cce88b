using System.Net;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Divvy.Access.Roles;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.AspNetCore.Server;
using Microsoft.AspNetCore.Routing;

namespace Divvy.Server.Tests.Access;

/// <summary>Calls every route of a real server as every role. <c>REWRITE_SCENARIOS=1</c> rewrites testdata/roles.txt:
/// review the diff. The namespace that is asked for does not exist, so that being let in changes nothing.</summary>
public sealed class RoleTableTests
{
    /// <summary>What middleware answers, and so is no endpoint.</summary>
    private static readonly (string Method, string Path, RouteEndpoint? Endpoint)[] others =
    [
        ("GET", "/metrics", null), ("GET", "/livez", null), ("GET", "/readyz", null), ("GET", "/version", null),
        ("POST", "/v3/kv/put", null), ("POST", "/v3beta/kv/put", null), ("GET", "/anything/else/at/all", null),
    ];

    [Fact]
    public async Task EveryRoute_AsEveryRole_IsAsTheTableSays()
    {
        await using var server = await GuardedServer.StartAsync();
        // gRPC's answers for methods that do not exist are left out.
        var endpoints = ((IEndpointRouteBuilder)server.Server.Application).DataSources.SelectMany(source => source.Endpoints)
            .OfType<RouteEndpoint>().Where(endpoint => !PathOf(endpoint).Contains("{unimplemented")).ToList();
        endpoints.Where(endpoint => (server.Server.Door!.RuleOfPath(PathOf(endpoint), server.Url.Port) ?? endpoint.Metadata.GetMetadata<AccessRule>()) is null)
            .Select(PathOf).ShouldBeEmpty("these routes have no AccessRule");
        var routes = endpoints.SelectMany(
            endpoint => endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? ["GET"],
            (endpoint, method) => (Method: method, Path: PathOf(endpoint), Endpoint: (RouteEndpoint?)endpoint));
        string?[] users = [null, .. GuardedServer.Users];
        List<string> table = [$"{string.Join("  ", users.Select(user => user ?? "nobody"))}  route, about the namespace game"];

        foreach (var (method, path, endpoint) in routes.Concat(others).OrderBy(route => $"{route.Path} {route.Method}", StringComparer.Ordinal))
        {
            var row = "";
            var grpc = endpoint?.Metadata.GetMetadata<GrpcMethodMetadata>();
            foreach (var user in users)
            {
                var request = server.Request(user, method, Regex.Replace(path.Replace("{ns}", "game"), "{.*?}", "1"));
                var isIn = grpc is null ? await IsLetInAsync(server, request) : await IsLetInAsync(server, request, grpc);
                row += (isIn ? "yes" : "-").PadRight((user ?? "nobody").Length + 2);
            }
            table.Add($"{row}{(grpc is null ? method : "gRPC")} {path}");
        }

        if (Environment.GetEnvironmentVariable("REWRITE_SCENARIOS") == "1")
            await File.WriteAllLinesAsync(TablePath(), table.Distinct());
        var written = await File.ReadAllLinesAsync(TablePath());
        table.Except(written).ShouldBeEmpty();
        written.Except(table).ShouldBeEmpty();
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
}
