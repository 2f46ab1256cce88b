using System.Net.Sockets;
using System.Security.Authentication;
using Divvy.Rpc.Sockets;
using Divvy.Store.Replication;

namespace Divvy.Store.Peers;

/// <summary>Opens connections: name lookup, TCP, TLS, hello and its answer, within one timeout. It blocks the
/// calling thread, and needs no other. Thread-safe.</summary>
internal sealed class PeerDialer(PeerTls? tls, TimeSpan timeout)
{
    /// <summary>Opens a connection; whether the answer accepts it is the caller's to check.
    /// <exception cref="PeerUnavailableException">There is no connection or no answer; says why, with the URL.
    /// </exception></summary>
    public DialedPeer Dial(Uri url, Hello hello, CancellationToken cancellationToken)
    {
        try
        {
            return Open(url, hello, cancellationToken);
        }
        catch (TimeoutException)
        {
            throw new PeerUnavailableException($"the peer at {url} timed out after {timeout.TotalSeconds:0.#} s");
        }
        catch (SocketException failure)
        {
            var what = failure.SocketErrorCode is SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain
                ? $"the host {url.Host} of the peer URL {url} cannot be resolved"
                : $"cannot connect to the peer at {url}";
            throw new PeerUnavailableException($"{what}: {failure.Message}", failure);
        }
        catch (AuthenticationException failure)
        {
            throw new PeerUnavailableException($"the peer at {url} is not trusted: {failure.Message}", failure);
        }
        catch (InvalidDataException failure)
        {
            throw new PeerUnavailableException(
                $"the peer at {url} responded with something other than a hello: {failure.Message}", failure);
        }
        catch (IOException failure)
        {
            var hint = PeerUrls.IsTls(url)
                ? "does it trust this member's certificate?"
                : "is its URL https, or another protocol's?";
            throw new PeerUnavailableException(
                $"the peer at {url} closed the connection: {FrameConnection.Describe(failure)} (this is normal while it"
                    + $" starts or stops; if it lasts, {hint})",
                failure);
        }
    }

    private DialedPeer Open(Uri url, Hello hello, CancellationToken cancellationToken)
    {
        if (PeerUrls.Complaint(url) is { } complaint)
            throw new PeerUnavailableException(complaint);
        if (PeerUrls.IsTls(url) && tls is null)
            throw new PeerUnavailableException($"{url} needs TLS, and this process has no certificate for peers");
        var raw = BlockingDialer.Connect(url.IdnHost, url.Port, timeout, cancellationToken);
        Stream stream = raw;
        FrameReader? reader = null;
        try
        {
            using var aborting = cancellationToken.Register(raw.Abort);
            var socket = new PeerSocket(raw);
            if (tls?.SecuresOutbound(url) == true)
                socket.Stream = stream = tls.SecureClient(raw, url.IdnHost);
            Handshake.Send(stream, FrameKind.Hello, hello.Encode());
            reader = new FrameReader(stream) { MaxPayload = Hello.MaxBytes };
            return new DialedPeer(socket, reader, Handshake.Receive(reader, FrameKind.HelloAnswer, HelloAnswer.Decode));
        }
        catch
        {
            reader?.Dispose();
            stream.Dispose();
            cancellationToken.ThrowIfCancellationRequested();
            throw;
        }
    }
}
