using Divvy.Simulation.World;
using Divvy.Store.Replication;

namespace Divvy.Simulation.Stores;

/// <summary>Runs the loops of a member as events of its process: a step takes the time of its disk, or of its
/// processor, before it is done.</summary>
/// <param name="process">The member's process.</param>
/// <param name="stepTime">How long the next step of the loop of this name takes.</param>
internal sealed class SimWorkLoops(SimProcess process, Func<string, TimeSpan> stepTime) : IWorkLoops
{
    /// <summary>Whether the step of the loop of this name cannot end yet.</summary>
    public Func<string, bool> Hangs { get; init; } = static _ => false;

    public IWorkLoop Start(string name, Func<bool> step, Action<Exception> failed) =>
        new Loop(process, () => stepTime(name), () => Hangs(name), step, failed);

    private sealed class Loop(
        SimProcess process, Func<TimeSpan> stepTime, Func<bool> hangs, Func<bool> step, Action<Exception> failed)
        : IWorkLoop
    {
        private static readonly TimeSpan longStep = TimeSpan.FromSeconds(1);

        private bool isAwake;
        private int steps;

        /// <summary>The pending step is long and only looks for more work. Work that comes meanwhile takes its own time,
        /// or one slow disk would seem seconds faster than another.</summary>
        private bool isLooking;

        private bool hasEnded;

        public void Wake() => Begin(hasWork: true);

        public void Dispose() => hasEnded = true;

        private void Begin(bool hasWork)
        {
            if ((isAwake && !isLooking) || hasEnded)
                return;
            var (time, number) = (stepTime(), ++steps);
            (isAwake, isLooking) = (true, !hasWork && time >= longStep);
            process.Schedule(time, () =>
            {
                if (number == steps)
                    Run();
            });
        }

        private void Run()
        {
            isLooking = false;
            if (!hasEnded && hangs())
            {
                process.Schedule(TimeSpan.FromMilliseconds(50), Run);
                return;
            }

            isAwake = false;
            if (hasEnded)
                return;
            try
            {
                if (step())
                    Begin(hasWork: false);
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                hasEnded = true;
                failed(failure);
            }
        }
    }
}
