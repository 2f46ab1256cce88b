using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Divvy.Client.Hosting;

/// <summary>The address under which other machines reach this one.</summary>
internal static class MachineAddress
{
    /// <summary>Null: there is only loopback.</summary>
    public static IPAddress? Find() => Choose(
        from network in NetworkInterface.GetAllNetworkInterfaces()
        where network.OperationalStatus == OperationalStatus.Up
            && network.NetworkInterfaceType != NetworkInterfaceType.Loopback
        let properties = network.GetIPProperties()
        from unicast in properties.UnicastAddresses
        select (unicast.Address, properties.GatewayAddresses.Count > 0));

    /// <summary>IPv4 before IPv6, an interface with a gateway before one without. A link-local address comes last,
    /// because every task on AWS Fargate has the same one on its first interface.</summary>
    public static IPAddress? Choose(IEnumerable<(IPAddress Address, bool HasGateway)> candidates)
    {
        var ranked =
            from candidate in candidates
            let address = candidate.Address
            where !IPAddress.IsLoopback(address) && !address.IsIPv6LinkLocal
            orderby address.GetAddressBytes() is [169, 254, _, _], address.AddressFamily != AddressFamily.InterNetwork,
                !candidate.HasGateway
            select address;
        return ranked.FirstOrDefault();
    }
}
