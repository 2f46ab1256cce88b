using System.Net.Sockets;
using Divvy.Core.Identity;

namespace Divvy.Gateway.Instances;

/// <summary>Finds out whether an instance's cleartext port supports HTTP/2, once for each of its sessions. Without TLS,
/// nothing negotiates a version. Thread-safe.</summary>
/// <remarks>It sends the preface of HTTP/2, to which a server of HTTP/2 must reply with a SETTINGS frame (RFC 9113,
/// 3.4). No request reaches the application.</remarks>
internal sealed class Http2Probe
{
    private const int FrameHeaderBytes = 9;
    private const int TypeOffset = 3;
    private const byte SettingsType = 4;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>The fixed text, and an empty SETTINGS frame.</summary>
    private static readonly byte[] Preface =
        [.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, 0, 0, 0, SettingsType, 0, 0, 0, 0, 0];

    private readonly Lock gate = new();
    private SessionId? probedSession;
    private Task<bool>? result;

    /// <summary>Whether the port is known to support only HTTP/1.1.</summary>
    public bool HasRefused(SessionId? session)
    {
        lock (gate)
            return probedSession == session && result is { IsCompletedSuccessfully: true, Result: false };
    }

    /// <exception cref="HttpRequestException">The instance cannot be reached.</exception>
    public Task<bool> IsSupportedAsync(Uri address, SessionId? session)
    {
        lock (gate)
        {
            if (result is null or { IsFaulted: true } || probedSession != session)
                result = ProbeAsync(address);
            probedSession = session;
            return result;
        }
    }

    private static async Task<bool> ProbeAsync(Uri address)
    {
        using var late = new SafeTimeout(Patience, TimeProvider.System);
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(address.IdnHost, address.Port, late.Token).ConfigureAwait(false);
            var stream = client.GetStream();
            await stream.WriteAsync(Preface, late.Token).ConfigureAwait(false);
            var frame = new byte[FrameHeaderBytes];
            await stream.ReadExactlyAsync(frame, late.Token).ConfigureAwait(false);
            return frame[TypeOffset] == SettingsType;
        }
        catch (IOException)
        {
            // A server of HTTP/1.1 may close the connection without a reply.
            return false;
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException)
        {
            throw new HttpRequestException(
                HttpRequestError.ConnectionError, $"{address.Authority} cannot be reached", failure);
        }
    }
}
