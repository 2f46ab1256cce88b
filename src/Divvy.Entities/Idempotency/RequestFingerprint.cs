using System.Security.Cryptography;
using System.Text;
using Divvy.StorageFormats;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;

namespace Divvy.Entities;

/// <summary>Recognizes whether a request is a repeat of another: by its method, path, query and body.</summary>
internal static class RequestFingerprint
{
    /// <summary>Reads the body into memory, where the endpoint then finds it. The server's limit on bodies applies.
    /// </summary>
    public static async ValueTask<ReadOnlyMemory<byte>> ReadBodyAsync(HttpContext context)
    {
        if (context.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: false })
            return default;
        var request = context.Request;
        var start = request.Body.CanSeek ? request.Body.Position : 0;
        if (start > 0)
            request.Body.Position = 0;
        var body = new MemoryStream();
        await request.Body.CopyToAsync(body, context.RequestAborted).ConfigureAwait(false);
        body.Position = start;
        request.Body = body;
        if (body.Length == 0 && context.Features.Get<IFormFeature>()?.Form is { } form)
            return await DescribeAsync(form, context.RequestAborted).ConfigureAwait(false);
        return body.GetBuffer().AsMemory(0, (int)body.Length);
    }

    public static ByteString Of(HttpRequest request, ReadOnlyMemory<byte> body)
    {
        var bodyHash = Hash(body.Span, BoundaryOf(request));
        var line = Encoding.UTF8.GetBytes($"{request.Method} {request.Path}{request.QueryString}");
        return ByteString.CopyFrom(ValueNames.Digest([.. bodyHash, .. line]));
    }

    /// <summary>Stands for the body of a form that a middleware has read, as that for antiforgery does.</summary>
    private static async Task<byte[]> DescribeAsync(IFormCollection form, CancellationToken cancellation)
    {
        using var description = new MemoryStream();
        using var writer = new BinaryWriter(description);
        foreach (var (name, values) in form)
        {
            foreach (var value in values)
                writer.Write($"{name.Length}:{name}={value}");
        }

        foreach (var file in form.Files)
        {
            using var content = file.OpenReadStream();
            writer.Write(file.ContentDisposition);
            writer.Write(await SHA256.HashDataAsync(content, cancellation).ConfigureAwait(false));
        }

        return description.ToArray();
    }

    /// <summary>A client chooses a new boundary each time it sends a form.</summary>
    private static byte[] BoundaryOf(HttpRequest request)
    {
        var isMultipart = request.ContentType?.StartsWith("multipart/", StringComparison.OrdinalIgnoreCase) == true;
        return isMultipart && MediaTypeHeaderValue.TryParse(request.ContentType, out var type)
            ? Encoding.UTF8.GetBytes($"--{HeaderUtilities.RemoveQuotes(type.Boundary)}")
            : [];
    }

    private static byte[] Hash(ReadOnlySpan<byte> body, ReadOnlySpan<byte> boundary)
    {
        if (boundary.IsEmpty)
            return SHA256.HashData(body);
        using var parts = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var part in body.Split(boundary))
            parts.AppendData(SHA256.HashData(body[part]));
        return parts.GetHashAndReset();
    }
}
