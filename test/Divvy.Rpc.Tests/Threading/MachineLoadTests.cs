using System.Text;
using Divvy.Rpc.Threading;
using FsCheck;
using FsCheck.Fluent;

namespace Divvy.Rpc.Tests.Threading;

public sealed class MachineLoadTests
{
    [Theory]
    [InlineData("0.20 0.18 0.12 3/80 11206\n", 3)]
    [InlineData("240.01 90.00 31.50 253/1204 7\n", 253)]
    [InlineData("0.00 0.00 0.00 0/0 0\n", 0)]
    [InlineData("", 0)]
    [InlineData("1 2 3 -4/5", 0)]
    public void ParseRunnable_LineOfTheKernel_ReturnsItsFourthField(string line, int runnable) =>
        MachineLoad.ParseRunnable(Encoding.ASCII.GetBytes(line)).ShouldBe(runnable);

    [Fact]
    public void ParseRunnable_AnyBytes_ReturnsACount() =>
        Prop.ForAll<byte[]>(bytes => MachineLoad.ParseRunnable([.. bytes, (byte)'/']) >= 0).QuickCheckThrowOnFailure();

    [Theory]
    [InlineData(0, 8, 9, 10)]
    [InlineData(0, 1, 200, 1)]
    [InlineData(1000, 30, 30, 30)]
    [InlineData(5750, 125, 125, 1)]
    [InlineData(6000, 1, 5000, 5000)]
    public void Estimate_AfterThreeSamples_IgnoresOrdinaryLoadAndBursts(int pauseMs, int first, int second, int third)
    {
        var estimate = new PauseEstimate();
        estimate.Update(first, TimeSpan.Zero);
        estimate.Update(second, TimeSpan.FromSeconds(0.2));

        estimate.Update(third, TimeSpan.FromSeconds(0.4)).ShouldBe(TimeSpan.FromMilliseconds(pauseMs));
        estimate.Update(1, TimeSpan.FromSeconds(0.4) + PauseEstimate.Hold).ShouldBe(TimeSpan.Zero);
    }

    /// <summary>A kernel that ignores the request reports no slice for any thread.</summary>
    [Fact]
    public void UrgentThread_HasAShortSlice_OnlyUnderLoad_AndTheThreadsThatItStartsNever()
    {
        var usual = TimeSlice.CurrentNanoseconds;
        var threads = new UrgentThreads();
        List<ulong> slices = [];
        void Note() => slices.Add(TimeSlice.CurrentNanoseconds);

        OnNewThread(() =>
        {
            using (threads.Join())
            {
                Note();
                OnNewThread(() => threads.UseShortSlices(true));
                Note();
                OnNewThread(Note);
                threads.UseShortSlices(false);
                Note();
            }

            threads.UseShortSlices(true);
            Note();
            using (threads.Join())
                Note();
        });

        var shortened = usual == 0 ? 0 : TimeSlice.ShortNanoseconds;
        slices.ShouldBe([usual, shortened, usual, usual, usual, shortened]);
    }

    private static void OnNewThread(ThreadStart work)
    {
        var thread = new Thread(work);
        thread.Start();
        thread.Join();
    }
}
