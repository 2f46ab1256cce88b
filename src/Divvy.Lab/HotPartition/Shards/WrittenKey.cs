using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace Divvy.Lab.HotPartition.Shards;

/// <summary>What <c>POST /data</c> says in its body: which key, and with it which shard. Read before the request is led
/// to its shard, and kept for it, because the body may have to be sent on.</summary>
internal static class WrittenKey
{
    private const string Example = "Write {\"key\": \"...\", \"value\": {...}}.";

    private static readonly object item = new();

    /// <summary>Reads the body of a write, whatever its content type: curl -d calls everything a form. False: it has
    /// been refused.</summary>
    public static async Task<bool> TryReadAsync(HttpContext context)
    {
        if (!HttpMethods.IsPost(context.Request.Method)
            || !context.Request.Path.StartsWithSegments("/data", out var rest))
            return true;
        var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body, context.RequestAborted);
        body.Position = 0;
        context.Request.Body = body;
        context.Response.RegisterForDispose(body);
        var (request, problem) = Parse(body.ToArray());
        if (request is null || request.Value.ValueKind == JsonValueKind.Undefined)
            return await RefuseAsync(context, problem ?? "The value is missing.");
        var named = rest.HasValue ? rest.Value![1..] : null;
        if (string.IsNullOrEmpty(named) && string.IsNullOrEmpty(request.Key))
            return await RefuseAsync(context, "The key is missing.");
        if (!string.IsNullOrEmpty(named) && !string.IsNullOrEmpty(request.Key) && !IsSame(named, request.Key))
            return await RefuseAsync(context, $"The path has '{named}' and the body '{request.Key}'.");
        context.Items[item] = request;
        return true;
    }

    /// <summary>What was read; null: the request writes nothing.</summary>
    public static WriteRequest? Of(HttpContext context) => context.Items[item] as WriteRequest;

    /// <summary>A slash in a path stays escaped, because it does not separate.</summary>
    private static bool IsSame(string named, string key) =>
        named == key || named.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase) == key;

    private static (WriteRequest? Request, string? Problem) Parse(byte[] body)
    {
        try
        {
            return (JsonSerializer.Deserialize(body, ReadableJson.Shard.WriteRequest), null);
        }
        catch (JsonException failure)
        {
            return (null, $"The body is not JSON that can be stored: {failure.Message}");
        }
    }

    private static async Task<bool> RefuseAsync(HttpContext context, string detail)
    {
        context.Response.StatusCode = StatusCodes.Status422UnprocessableEntity;
        await context.Response.WriteAsJsonAsync(new Refusal($"{detail} {Example}"), ReadableJson.Shard.Refusal);
        return false;
    }
}
