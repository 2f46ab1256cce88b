using Divvy.Entities.Protocol;
using Google.Protobuf;

namespace Divvy.Entities.Tests;

public sealed class JournalTests
{
    private const int PageBytes = 200;

    [Fact]
    public void Rerun_IsBoundOnlyByWhatAnEffectMayDependOn()
    {
        var journal = new Journal([], PageBytes);
        AddRead(journal, "read before", new());
        journal.AddReply(AddIntent(journal, "declined before"), EntityReply.Failed(Outcome.MethodFailed, ""));
        var paid = AddIntent(journal, "paid");
        journal.AddReply(AddIntent(journal, "declined beside"), EntityReply.Failed(Outcome.Overloaded, ""));
        journal.AddReply(paid, new());
        AddRead(journal, "read after", new());

        var rerun = new Journal(Store([], journal), PageBytes);

        rerun.Steps.Select(step => step.Hash.ToStringUtf8()).ShouldBe(["read before", "declined before", "paid"]);
    }

    /// <summary>The first run has stopped waiting for the shipment, and has begun the refund.</summary>
    [Theory]
    [InlineData(false, false, true)]
    [InlineData(false, true, true)]
    [InlineData(true, false, false)]
    [InlineData(true, true, false)]
    public void FailureOfAResentCall_IsKept_IfARecordedChangeFollowsIt(bool refundsFirst, bool mayHaveRun, bool isKept)
    {
        Dictionary<int, JournalPage> disk = [];
        var first = new Journal([], PageBytes);
        AddIntent(first, "ship");
        first.AddReply(AddIntent(first, "refund"), new());
        var second = new Journal(Store(disk, first), PageBytes);
        var ship = second.Match(Identity("ship")).ShouldNotBeNull();
        if (refundsFirst)
            second.Match(Identity("refund"));
        second.AddReply(ship, new(EntityReply.Failed(Outcome.MethodFailed, "")) { MayHaveRun = mayHaveRun });
        second.Close(ship);

        var third = new Journal(Store(disk, second), PageBytes);

        (third.Match(Identity("ship"))?.Reply is not null).ShouldBe(isKept);
    }

    [Fact]
    public void Reply_BeyondTheLimit_IsMarkedAsLost()
    {
        var journal = new Journal([], 32_000);
        AddRead(journal, "large", new() { Result = ByteString.CopyFrom(new byte[Journal.MaxBytes]) });
        AddIntent(journal, "paid");

        new Journal(Store([], journal), 32_000).Match(Identity("large"))!.IsLost.ShouldBeTrue();
    }

    /// <summary>A crash can come between the writes of two pages.</summary>
    [Fact]
    public void Runs_ThatCrashAtRandom_KeepEveryCallThatWasSent_AndEveryReplyBeforeIt()
    {
        for (var seed = 0; seed < 500; seed++)
        {
            var random = new Random(seed);
            Dictionary<int, JournalPage> disk = [];
            Dictionary<string, EntityReply> bound = [];
            for (var run = 0; run < 4; run++)
            {
                var journal = new Journal(Read(disk), PageBytes);
                foreach (var (name, reply) in bound)
                    (journal.Match(Identity(name)).ShouldNotBeNull($"seed {seed}").Reply ?? reply).ShouldBe(reply, $"seed {seed}");
                RunUntilCrash(random, journal, disk, bound, $"run {run}");
            }
        }
    }

    /// <summary>Version 0.3.0 has stored the reads of every failed run. Their pages are used again.</summary>
    [Fact]
    public void ForgottenPages_OverwrittenUntilACrash_LeaveAJournalThatIsWhole()
    {
        for (var seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            Dictionary<int, JournalPage> disk = [];
            var first = new Journal([], PageBytes);
            var paid = ReplyOf(random);
            first.AddReply(AddIntent(first, "paid"), paid);
            AddRead(first, "forgotten", ReplyOf(random));
            AddRead(first, "forgotten", ReplyOf(random));
            var second = new Journal(Store(disk, first), PageBytes);
            var read = ReplyOf(random);
            AddRead(second, "read", read);
            AddIntent(second, "booked");

            foreach (var (index, bytes) in second.Pages.TakeChanged())
            {
                disk[index] = JournalPage.Parser.ParseFrom(bytes);
                var third = new Journal(Read(disk), PageBytes);
                third.Match(Identity("paid"))!.Reply.ShouldBe(paid, $"seed {seed}");
                (third.Match(Identity("read"))?.Reply).ShouldBe(third.Match(Identity("booked")) is null ? null : read, $"seed {seed}");
            }

            Read(disk).SelectMany(page => page.Entries).ShouldNotContain(entry => entry.ReadHash == Hash("forgotten"));
        }
    }

    [Fact]
    public void DamagedPages_AreReadOrRejected()
    {
        var rejected = 0;
        for (var seed = 0; seed < 2000; seed++)
        {
            var random = new Random(seed);
            var journal = new Journal([], int.MaxValue);
            AddRead(journal, "read", ReplyOf(random));
            journal.AddReply(AddIntent(journal, "paid"), ReplyOf(random));
            var bytes = journal.Pages.TakeChanged().Single().Bytes.ToByteArray();
            bytes[random.Next(40)] = (byte)random.Next(256);

            var failure = Record.Exception(() => new Journal([JournalPage.Parser.ParseFrom(bytes)], PageBytes));

            (failure is null or InvalidDataException or InvalidProtocolBufferException).ShouldBeTrue($"seed {seed}: {failure}");
            rejected += failure is null ? 0 : 1;
        }

        rejected.ShouldBePositive();
    }

    private static void RunUntilCrash(Random random, Journal journal, Dictionary<int, JournalPage> disk, Dictionary<string, EntityReply> bound, string run)
    {
        Dictionary<string, EntityReply> seen = [];
        for (var call = 0; ; call++)
        {
            var name = $"{run}, call {call}";
            seen[name] = ReplyOf(random);
            if (random.Next(2) == 0)
            {
                AddRead(journal, name, seen[name]);
                continue;
            }

            var step = AddIntent(journal, name);
            foreach (var (index, bytes) in journal.Pages.TakeChanged())
            {
                bytes.Length.ShouldBeLessThanOrEqualTo(PageBytes);
                if (random.Next(12) == 0)
                    return;
                disk[index] = JournalPage.Parser.ParseFrom(bytes);
            }

            foreach (var (sent, reply) in seen)
                bound[sent] = reply;
            journal.AddReply(step, seen[name]);
        }
    }

    private static List<JournalPage> Store(Dictionary<int, JournalPage> disk, Journal journal)
    {
        foreach (var (index, bytes) in journal.Pages.TakeChanged())
            disk[index] = JournalPage.Parser.ParseFrom(bytes);
        return Read(disk);
    }

    private static List<JournalPage> Read(Dictionary<int, JournalPage> disk) =>
        [.. Enumerable.Range(0, disk.Count).TakeWhile(index => index == 0 ? disk.ContainsKey(0) : disk[index - 1].HasNext).Select(index => disk[index].Clone())];

    private static EntityReply ReplyOf(Random random) => new() { Result = ByteString.CopyFromUtf8(random.GetHexString(random.Next(30, 500))) };

    private static void AddRead(Journal journal, string name, EntityReply reply) => journal.AddReply(journal.AddRead(Identity(name)), reply);

    private static JournalStep AddIntent(Journal journal, string name) => journal.AddIntent(new() { Once = new() { Name = name } }, Identity(name));

    private static CallIdentity Identity(string call) => CallIdentity.Of(Hash(call));

    private static ByteString Hash(string name) => ByteString.CopyFromUtf8(name);
}
