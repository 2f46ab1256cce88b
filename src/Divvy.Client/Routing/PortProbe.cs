using System.Net.Sockets;

namespace Divvy.Client.Routing;

/// <summary>Checks that an instance's port accepts a TCP connection. The operating system accepts it even while the
/// application is overloaded or paused, so only the network can fail the check; and it needs no credentials.</summary>
internal static class PortProbe
{
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public static async Task<bool> ConnectAsync(string address, CancellationToken cancellationToken)
    {
        try
        {
            var target = new Uri(address);
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(target.IdnHost, target.Port, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (Exception failure) when (failure is SocketException or UriFormatException or ArgumentException)
        {
            return false;
        }
    }
}
