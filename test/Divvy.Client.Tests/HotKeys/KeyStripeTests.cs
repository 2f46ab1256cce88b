using Divvy.Client.HotKeys;
using Divvy.Core.HotKeys;
using Divvy.TestKit;

namespace Divvy.Client.Tests.HotKeys;

public sealed class KeyStripeTests
{
    [Fact]
    public void TryAdd_TwoThreadsAtOnce_LosesNoneThatItTook()
    {
        var stripe = new KeyStripe(new KeyWindow(new KeyWindowOptions { Samples = false }, seed: 1, nowMs: 0));
        var taken = 0L;
        Thread[] threads = [new(Add), new(Add)];
        foreach (var thread in threads) thread.Start();
        foreach (var thread in threads) thread.Join();
        var tally = new KeyTally();
        stripe.CollectInto(tally, 0, 1_000);
        tally.Report(1).Total.ShouldBe(taken);
        taken.ShouldBeGreaterThan(0);

        void Add()
        {
            for (var left = RunLength.Pick(1_000_000, 5_000_000); left > 0; left--)
            {
                if (stripe.TryAdd(0, "apples", 1, oneIn: 1, cost: 0)) Interlocked.Increment(ref taken);
            }
        }
    }
}
