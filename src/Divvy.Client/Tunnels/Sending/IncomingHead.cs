using System.Globalization;
using System.Net;
using Microsoft.Net.Http.Headers;

namespace Divvy.Client.Tunnels.Sending;

/// <summary>The status and headers of an <see cref="IncomingResponse"/>.</summary>
internal sealed class IncomingHead
{
    /// <param name="reader">The encoded head.</param>
    /// <param name="bodyBytes">The length of a body that has come whole, or 0.</param>
    /// <exception cref="InvalidDataException">It is not a head.</exception>
    public IncomingHead(HeadReader reader, int bodyBytes)
    {
        if (!int.TryParse(reader.ReadText(), NumberStyles.None, CultureInfo.InvariantCulture, out var status)
            || status > 999 || reader.ReadText() is not { } reason || reason.AsSpan().ContainsAny('\r', '\n', '\0'))
            throw new InvalidDataException("a tunneled response has an invalid status");
        (Status, Reason) = (status, reason.Length > 0 ? reason : null);
        while (reader.TryReadHeader(out var name, out var value))
            Headers.Add((name, value));
        if (bodyBytes > 0 && !Headers.Has(HeaderNames.ContentLength))
            Headers.Add((HeaderNames.ContentLength, bodyBytes.ToString(CultureInfo.InvariantCulture)));
    }

    public int Status { get; }

    public string? Reason { get; }

    public HeaderList Headers { get; } = new(8);

    public HttpResponseMessage ToMessage(Stream body, HttpRequestMessage? request = null)
    {
        var response = new HttpResponseMessage((HttpStatusCode)Status)
        {
            ReasonPhrase = Reason,
            RequestMessage = request,
            Content = new StreamContent(body),
        };
        foreach (var (name, value) in Headers)
        {
            if (!response.Headers.TryAddWithoutValidation(name, value))
                response.Content.Headers.TryAddWithoutValidation(name, value);
        }
        return response;
    }
}
