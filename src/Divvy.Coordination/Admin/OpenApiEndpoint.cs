using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Extensions;

namespace Divvy.Coordination.Admin;

/// <summary>Serves openapi.json. <c>OpenApiTests</c> generates that file from the routes, so that applications need no
/// OpenAPI library, and can use any version of one.</summary>
internal static class OpenApiEndpoint
{
    public static async Task ServeAsync(HttpContext http)
    {
        var request = http.Request;
        if (!"v1".Equals($"{request.RouteValues["documentName"]}", StringComparison.OrdinalIgnoreCase))
        {
            await Results.Text("The only OpenAPI document is /openapi/v1.json.", statusCode: 404).ExecuteAsync(http)
                .ConfigureAwait(false);
            return;
        }

        using var file = new GZipStream(
            typeof(OpenApiEndpoint).Assembly.GetManifestResourceStream("openapi.json")!, CompressionMode.Decompress);
        var document = JsonNode.Parse(file)!;
        var server = UriHelper.BuildAbsolute(request.Scheme, request.Host, request.PathBase);
        document["servers"]![0]!["url"] = server.TrimEnd('/');
        http.Response.ContentType = "application/json;charset=utf-8";
        using var writer = new Utf8JsonWriter(http.Response.BodyWriter, new() { Indented = true });
        document.WriteTo(writer);
    }
}
