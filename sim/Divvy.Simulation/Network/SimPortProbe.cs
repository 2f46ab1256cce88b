using Divvy.Simulation.World;

namespace Divvy.Simulation.Network;

/// <summary>A TCP handshake. The operating system completes it, so it succeeds while the process is paused.</summary>
internal sealed class SimPortProbe(SimNetwork network, SimProcess client)
{
    private const int SynBytes = 60;

    private static readonly TimeSpan retransmitAfter = TimeSpan.FromSeconds(1);

    public async Task<bool> ConnectAsync(string address, CancellationToken cancellationToken)
    {
        var host = new Uri(address).Host;
        while (true)
        {
            var roundTrip = network.IsPortBlocked?.Invoke(client.Name, host) == true
                ? null
                : network.Link(client.Name, host).Carry(SynBytes) + network.Link(host, client.Name).Carry(SynBytes);
            await Task.Delay(roundTrip ?? retransmitAfter, client.Clock, cancellationToken).ConfigureAwait(false);
            if (roundTrip is not null)
                return network.On(host) is not null;
        }
    }
}
