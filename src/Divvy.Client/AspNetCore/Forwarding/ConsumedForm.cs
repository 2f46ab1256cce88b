using System.Text;
using Divvy.Client.Requests;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;

namespace Divvy.Client.AspNetCore.Forwarding;

/// <summary>Gives a request a body again after a middleware has read it or its form, so that the owner gets it.
/// </summary>
internal static class ConsumedForm
{
    public static void RestoreBody(HttpRequest request)
    {
        if (request.Body.CanSeek)
            request.Body.Position = 0;
        if (request.Body.CanSeek || request.HttpContext.Features.Get<IFormFeature>()?.Form is not { } form)
            return;
        var fields = form.SelectMany(field => field.Value.Select(value => KeyValuePair.Create(field.Key, value ?? "")));
        var isMultipart = request.ContentType?.StartsWith("multipart/", StringComparison.OrdinalIgnoreCase) == true;
        HttpContent content = isMultipart ? ToParts(fields, form.Files) : new FormUrlEncodedContent(fields);
        request.HttpContext.Response.RegisterForDispose(content);
        request.ContentType = content.Headers.ContentType!.ToString();
        request.ContentLength = content.Headers.ContentLength;
        request.Headers.TransferEncoding = default;
        request.Body = content.ReadAsStream();
        RequestArrival.Of(request.HttpContext).AdoptBodyHeaders();
    }

    private static MultipartContent ToParts(
        IEnumerable<KeyValuePair<string, string>> fields, IFormFileCollection files)
    {
        var parts = new MultipartContent("form-data") { HeaderEncodingSelector = (_, _) => Encoding.UTF8 };
        foreach (var (name, value) in fields)
        {
            var part = new StringContent(value);
            var disposition = new ContentDispositionHeaderValue("form-data") { Name = name };
            part.Headers.TryAddWithoutValidation("Content-Disposition", disposition.ToString());
            parts.Add(part);
        }

        foreach (var file in files)
        {
            var part = new StreamContent(file.OpenReadStream());
            foreach (var (name, values) in file.Headers)
                part.Headers.TryAddWithoutValidation(name, values.ToString());
            parts.Add(part);
        }

        return parts;
    }
}
