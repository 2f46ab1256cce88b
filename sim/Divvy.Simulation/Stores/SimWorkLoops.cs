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
        private bool hasEnded;

        public void Wake()
        {
            if (isAwake || hasEnded)
                return;
            isAwake = true;
            var time = stepTime();
            if (time >= longStep && step.Target is LogWriter writer)
                process.Schedule(TimeSpan.Zero, () => BeginSync(writer, time));
            else
                process.Schedule(time, Run);
        }

        public void Dispose() => hasEnded = true;

        /// <summary>A long sync covers only the entries that came before it began. Otherwise one slow disk would seem
        /// seconds faster than another.</summary>
        private void BeginSync(LogWriter writer, TimeSpan time)
        {
            if (!hasEnded && writer.TakeBatch() && writer.BatchNeedsSync)
                process.Schedule(time, Run);
            else
                Run();
        }

        private void Run()
        {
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
                    Wake();
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                hasEnded = true;
                failed(failure);
            }
        }
    }
}
