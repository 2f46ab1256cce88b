using System.IO.Compression;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Divvy.WebConsole.Hosting;

/// <summary>Serves the scripts, styles and pictures that are embedded in this assembly.</summary>
internal static class AssetFiles
{
    public static Task ServeAsync(HttpContext http)
    {
        var (name, assembly) = ($"{http.Request.RouteValues["name"]}", typeof(AssetFiles).Assembly);
        if (assembly.GetManifestResourceStream($"assets/{name}") is not { } content)
            return Results.NotFound().ExecuteAsync(http);
        var type = Path.GetExtension(name) switch
        {
            ".js" => "text/javascript; charset=utf-8",
            ".css" => "text/css; charset=utf-8",
            ".png" => "image/png",
            _ => "text/plain",
        };
        (http.Response.Headers.CacheControl, http.Response.Headers.XContentTypeOptions) = ("no-cache", "nosniff");
        var version = new EntityTagHeaderValue($"\"{assembly.ManifestModule.ModuleVersionId:n}\"");
        return Results.Stream(new GZipStream(content, CompressionMode.Decompress), type, entityTag: version)
            .ExecuteAsync(http);
    }
}
