using System.Diagnostics;

namespace Divvy.Client.Peers;

/// <summary>Lets a request to another instance go on with this one's trace. The runtime's own propagation would make an
/// activity for each request also where nobody traces; there the caller's header passes as it came.</summary>
internal sealed class TraceParentHandler(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    public const string Header = "traceparent";

    /// <summary>The header's value; null: nobody traces.</summary>
    public static string? Current =>
        Activity.Current is { IdFormat: ActivityIdFormat.W3C } span && span.Source.HasListeners() ? span.Id : null;

    public static void Stamp(HttpRequestMessage request)
    {
        if (Current is { } id)
        {
            request.Headers.Remove(Header);
            request.Headers.TryAddWithoutValidation(Header, id);
        }
    }

    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        Stamp(request);
        return base.SendAsync(request, cancellationToken);
    }
}
