using System.Net;
using Divvy.Client.Hosting;

namespace Divvy.Client.Tests.Hosting;

public sealed class MachineAddressTests
{
    [Theory]
    [InlineData("169.254.172.2", "10.0.0.9", "10.0.0.9")]
    [InlineData("169.254.172.2", "fd00::7", "fd00::7")]
    [InlineData("169.254.172.2", "fe80::1", "169.254.172.2")]
    [InlineData("fd00::7", "10.0.0.9", "10.0.0.9")]
    [InlineData("10.0.0.9", "172.17.0.1", "10.0.0.9")]
    [InlineData("127.0.0.1", "fe80::1", null)]
    public void Choose_AmongTwoInterfaces_TakesTheOneThatOthersReach(string withGateway, string without, string? expected)
    {
        var chosen = MachineAddress.Choose([(IPAddress.Parse(without), false), (IPAddress.Parse(withGateway), true)]);

        (chosen?.ToString()).ShouldBe(expected);
    }
}
