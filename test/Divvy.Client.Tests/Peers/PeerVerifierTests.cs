using Divvy.Client.Peers;
using Divvy.Rpc.Sharding;
using Divvy.TestKit;
using Google.Protobuf;

namespace Divvy.Client.Tests.Peers;

public sealed class PeerVerifierTests
{
    private readonly ManualTimeProvider time = new();

    [Theory]
    [InlineData("billing", true)]
    [InlineData("Ann.O'Neil, ü", false)]
    [InlineData("", true)]
    public void Verify_ProofOfAKnownKey_NamesUserRoleAndPurpose(string user, bool isHost)
    {
        var verifier = VerifierOf(Access(1, 2));
        foreach (var purpose in Enum.GetValues<PeerPurpose>())
        {
            var peer = verifier.Verify(Credential(2, user, isHost).ProofFor(purpose)).ShouldNotBeNull();
            (peer.User, peer.IsHost, peer.Purpose).ShouldBe((user, isHost, purpose));
        }
    }

    [Fact]
    public void Verify_AfterItsKeyWasRotatedOut_Fails()
    {
        var (verifier, proof) = (VerifierOf(Access(1, 2)), Credential(1).ProofFor(PeerPurpose.Connect));
        var peer = verifier.Verify(proof).ShouldNotBeNull();

        verifier.Apply(Access(2, 1, 3));
        (verifier.Verify(proof), peer.Key.IsRetired).ShouldBe((peer, false));

        verifier.Apply(Access(3, 2, 4));
        (verifier.Verify(proof), peer.Key.IsRetired).ShouldBe((null, true));
    }

    [Fact]
    public void Verify_AnyChangeOfAProof_Fails()
    {
        var (verifier, proof) = (VerifierOf(Access(1)), Credential(1, isHost: false).ProofFor(PeerPurpose.Route));
        var dice = new Random(30);
        string[] pieces = ["", ".", "c", "f", "host", "A", "=", " ", "\0", "é", "..", new('x', 2_000)];
        string[] chosen = ["c" + proof[1..], proof.Replace("view", "host"), proof[..^1], proof + "A", "", "...", "r..."];
        var random = Enumerable.Range(0, 20_000).Select(_ => dice.Next(proof.Length)).Select(at =>
            proof[..at] + pieces[dice.Next(pieces.Length)] + proof[dice.Next(at, Math.Min(proof.Length, at + 6) + 1)..]);

        chosen.Concat(random).Where(other => other != proof && verifier.Verify(other) is not null).ShouldBeEmpty();
        verifier.Verify(proof).ShouldNotBeNull();
    }

    [Fact]
    public void BeforeTheFirstSession_OnlyTheInstanceItself_IsAccepted()
    {
        var (verifier, other) = (new PeerVerifier(true, time), new PeerVerifier(true, time));
        verifier.AcceptsOlderPeers.ShouldBeFalse();
        verifier.IsOwn(verifier.Verify(verifier.Credential.ProofFor(PeerPurpose.Connect))).ShouldBeTrue();
        verifier.Verify(other.Credential.ProofFor(PeerPurpose.Connect)).ShouldBeNull();
    }

    [Fact]
    public void AcceptsOlderPeers_AfterTheLastHasLeft_EndsWithTheGrace()
    {
        var verifier = VerifierOf(Access(1));
        verifier.AcceptsOlderPeers.ShouldBeFalse();
        verifier.Apply(new PeerAccess { HasOlderPeers = true });
        time.Advance(TimeSpan.FromDays(1));
        verifier.Apply(Access(1));
        time.Advance(PeerVerifier.Grace - TimeSpan.FromSeconds(1));
        verifier.Apply(Access(1, 2));
        verifier.AcceptsOlderPeers.ShouldBeTrue();
        time.Advance(TimeSpan.FromSeconds(1));
        verifier.AcceptsOlderPeers.ShouldBeFalse();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void AcceptsOlderPeers_AtAnOlderServer_FollowsTheSetting(bool mayAccept)
    {
        var verifier = new PeerVerifier(mayAccept, time);
        verifier.Apply(null);
        verifier.AcceptsOlderPeers.ShouldBe(mayAccept);
    }

    private PeerVerifier VerifierOf(PeerAccess access)
    {
        var verifier = new PeerVerifier(mayAcceptOlderPeers: true, time);
        verifier.Apply(access);
        return verifier;
    }

    private static PeerAccess Access(params byte[] keys) => new() { Keys = { keys.Select(key => ByteString.CopyFrom(key)) } };

    private static PeerCredential Credential(byte key, string user = "ann", bool isHost = true) =>
        PeerCredential.Issue([key], user, isHost);
}
