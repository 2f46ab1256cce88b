using Divvy.Rpc.Tls;

namespace Divvy.Rpc.Client;

/// <summary>Sends requests with credentials as their files have them now. Thread-safe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class CredentialHandler : HttpMessageHandler
{
    private readonly Func<SocketsHttpHandler> create;
    private readonly ReloadedFiles<string> token;
    private readonly ReloadedFiles<TlsMaterial> tls;
    private readonly Lock gate = new();
    private (TlsMaterial Tls, HttpMessageInvoker Invoker)? connections;

    /// <param name="credentials">Copied.</param>
    /// <param name="create">Makes the handler that connects, again for new certificates.</param>
    /// <exception cref="InvalidOperationException">The credentials cannot be used.</exception>
    public CredentialHandler(ServerCredentials credentials, Func<SocketsHttpHandler> create)
    {
        var own = credentials.Or(new());
        if (own is { CertificatePath: null, KeyPath: not null })
            throw new InvalidOperationException($"the key {own.KeyPath} needs its certificate");
        this.create = create;
        token = new([own.TokenFile], () => own.ReadToken() ?? "");
        tls = TlsMaterial.Watch(own.CertificatePath, own.KeyPath, own.AuthorityPath);
    }

    private CredentialHandler(ReloadedFiles<TlsMaterial> tls, Func<SocketsHttpHandler> create) =>
        (this.tls, this.create, token) = (tls, create, new([], () => ""));

    /// <summary>Creates a handler that uses certificates and sends no token.</summary>
    /// <param name="tls">The certificates.</param>
    /// <param name="create">Makes the handler that connects, again whenever the certificates change.</param>
    public static CredentialHandler WithCertificates(ReloadedFiles<TlsMaterial> tls, Func<SocketsHttpHandler> create) =>
        new(tls, create);

    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken) =>
        Prepare(request).SendAsync(request, cancellationToken);

    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken) =>
        Prepare(request).Send(request, cancellationToken);

    protected override void Dispose(bool disposing)
    {
        lock (gate)
            connections?.Invoker.Dispose();
        base.Dispose(disposing);
    }

    private HttpMessageInvoker Prepare(HttpRequestMessage request)
    {
        if (token.Current is { Length: > 0 } bearer)
            request.Headers.Authorization = new("Bearer", bearer);
        lock (gate)
        {
            var material = tls.Current;
            if (connections is { } open && ReferenceEquals(open.Tls, material))
                return open.Invoker;
            // The former connections carry their calls to the end, and close when they have been idle.
            var handler = create();
            material.ApplyTo(handler.SslOptions);
            connections = (material, new HttpMessageInvoker(handler));
            return connections.Value.Invoker;
        }
    }
}
