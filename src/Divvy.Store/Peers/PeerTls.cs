using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Divvy.Rpc.Tls;

namespace Divvy.Store.Peers;

/// <summary>Mutual TLS on a connection between members, with the files as they are then. Thread-safe.</summary>
/// <param name="options">The files.</param>
/// <param name="failed">Hears why changed files were not taken.</param>
/// <exception cref="InvalidOperationException">A file cannot be read; names it.</exception>
internal sealed class PeerTls(PeerTlsOptions options, Action<string>? failed = null)
{
    private const string ServerUse = "1.3.6.1.5.5.7.3.1";
    private const string ClientUse = "1.3.6.1.5.5.7.3.2";

    private readonly ReloadedFiles<TlsMaterial> files = options.Secret
        ?? TlsMaterial.Watch(options.CertificatePath, options.KeyPath, options.TrustedAuthorityPath, failed);

    /// <summary>The members are behind <see cref="PeerDoor"/>s. Their addresses change, so certificates need not name
    /// them; all their connections have TLS, after some zeros that tell them from HTTPS.</summary>
    public bool IsBehindDoor { get; init; }

    /// <summary>Whether TLS begins with zeros, and does not depend on the scheme of a member's URL.</summary>
    private bool HasPrefix => IsBehindDoor || files.Current.PinnedKeys is not null;

    /// <summary>Whether a connection to this URL uses TLS.</summary>
    public bool SecuresOutbound(Uri url) => PeerUrls.IsTls(url) || (HasPrefix && !files.Current.SendsPlaintext);

    /// <summary>Whether a connection that was accepted at this URL must use TLS. It consumes no bytes.</summary>
    /// <exception cref="TimeoutException">The other side has a choice, and has sent nothing.</exception>
    public bool SecuresInbound(Uri url, Socket socket, TimeSpan timeout)
    {
        if (PeerUrls.IsTls(url))
            return true;
        if (!files.Current.AcceptsPlaintext)
            return HasPrefix;
        if (!socket.Poll(timeout, SelectMode.SelectRead))
            throw new TimeoutException();
        Span<byte> first = stackalloc byte[PeerDoor.FirstBytes];
        var count = socket.Receive(first, SocketFlags.Peek);
        return !first[..count].ContainsAnyExcept((byte)0);
    }

    /// <summary>Secures a connection this member opened.
    /// <exception cref="AuthenticationException">The other side is not trusted; says why.</exception></summary>
    public Stream SecureClient(Stream stream, string host)
    {
        string? complaint = null;
        var excused = IsBehindDoor ? SslPolicyErrors.RemoteCertificateNameMismatch : SslPolicyErrors.None;
        if (HasPrefix)
            stream.Write(new byte[PeerDoor.FirstBytes]);
        var secured = new SslStream(stream, leaveInnerStreamOpen: false);
        Authenticate(secured, () => complaint, () => secured.AuthenticateAsClient(
            new SslClientAuthenticationOptions
            {
                TargetHost = host,
                ClientCertificateContext = files.Current.Certificate,
                RemoteCertificateValidationCallback = (_, shown, sent, errors) =>
                    (complaint = Complaint(shown, sent, errors & ~excused, ServerUse)) is null,
            }));
        return secured;
    }

    /// <summary>Secures a connection another member opened.
    /// <exception cref="AuthenticationException">The other side is not trusted; says why.</exception></summary>
    public Stream SecureServer(Stream stream)
    {
        string? complaint = null;
        const SslPolicyErrors Excused = SslPolicyErrors.RemoteCertificateNameMismatch;
        if (HasPrefix)
            ReadPrefix(stream);
        var secured = new SslStream(stream, leaveInnerStreamOpen: false);
        Authenticate(secured, () => complaint, () => secured.AuthenticateAsServer(
            new SslServerAuthenticationOptions
            {
                ServerCertificateContext = files.Current.Certificate,
                ClientCertificateRequired = true,
                RemoteCertificateValidationCallback = (_, shown, sent, errors) =>
                    (complaint = Complaint(shown, sent, errors & ~Excused, ClientUse)) is null,
            }));
        return secured;
    }

    private static void ReadPrefix(Stream stream)
    {
        Span<byte> prefix = stackalloc byte[PeerDoor.FirstBytes];
        stream.ReadExactly(prefix);
        if (prefix.ContainsAnyExcept((byte)0))
            throw new AuthenticationException("it does not use this member's secret or certificates");
    }

    private static void Authenticate(SslStream secured, Func<string?> complaint, Action handshake)
    {
        try
        {
            handshake();
        }
        catch (Exception failure)
        {
            secured.Dispose();
            if (failure is AuthenticationException)
                throw new AuthenticationException(complaint() ?? $"TLS failed: {Innermost(failure)}", failure);
            throw;
        }
    }

    private string? Complaint(X509Certificate? shown, X509Chain? sent, SslPolicyErrors errors, string use)
    {
        if (shown is not X509Certificate2 certificate)
            return "it showed no certificate";
        if (files.Current is { PinnedKeys: not null } secret)
            return secret.IsPinned(certificate) ? null : "it has a different secret";
        using var chain = new X509Chain { ChainPolicy = Certificates.PolicyOf(files.Current.Authorities ?? []) };
        chain.ChainPolicy.ExtraStore.AddRange(sent?.ChainPolicy.ExtraStore ?? []);
        chain.ChainPolicy.ApplicationPolicy.Add(new(use));
        if (!chain.Build(certificate))
        {
            var statuses = chain.ChainStatus.Select(status => status.StatusInformation.Trim().TrimEnd('.'));
            return $"its certificate {certificate.Subject} is not trusted: {string.Join(", ", statuses.Distinct())}";
        }

        return (errors & SslPolicyErrors.RemoteCertificateNameMismatch) != 0
            ? $"its certificate {certificate.Subject} is for another host"
            : null;
    }

    private static string Innermost(Exception failure) => failure.GetBaseException().Message;
}
