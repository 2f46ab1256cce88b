using System.Net;
using Divvy.Client.Requests;
using Divvy.TestKit;

namespace Divvy.Client.Tests.Peers;

public sealed class CallerOriginTests
{
    private static readonly string[] Hosts = ["", "shop.example", "[::1]:8080", "a b", "%41", "bücher.example", "a,b\r\n"];
    private static readonly IPAddress?[] Addresses =
        [null, IPAddress.Loopback, IPAddress.Parse("fe80::1%3"), IPAddress.Parse("::ffff:10.0.0.1")];

    [Fact]
    public void TryParse_WhatWasWritten_IsTheSame_AndNoChangeOfItThrows()
    {
        using var authority = new TestAuthority();
        var dice = new Random(6);
        for (var round = 0; round < 2_000; round++)
        {
            var origin = new CallerOrigin(
                dice.GetItems(["http", "https", "", "we ird"], 1)[0], dice.GetItems(Addresses, 1)[0], dice.Next(65_536),
                dice.GetItems(Hosts, 1)[0], dice.Next(20) == 0 ? authority.Certificate : null)
            {
                IsFromGateway = dice.Next(2) == 0,
            };
            var text = origin.ToString();
            (text.Trim(), text.AsSpan().ContainsAnyExceptInRange(' ', '~')).ShouldBe((text, false));

            CallerOrigin.TryParse(text, out var read).ShouldBeTrue(text);
            read.ShouldBe(origin);

            var changed = text.ToCharArray();
            changed[dice.Next(changed.Length)] = (char)dice.Next(256);
            CallerOrigin.TryParse(changed.AsSpan(0, changed.Length - dice.Next(2)), out _);
        }
    }
}
