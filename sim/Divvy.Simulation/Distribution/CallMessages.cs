using Divvy.Client.Calls;

namespace Divvy.Simulation.Distribution;

/// <summary>The typed calls of the simulated application.</summary>
internal static class CallMessages
{
    /// <summary>Must not run twice.</summary>
    public sealed record Change(long Number);

    [ShardCall("look", IsIdempotent = true)]
    public sealed record Look(long Number);

    /// <summary>A part of one of the <see cref="CallGraphs"/>.</summary>
    public sealed record Visit(int Depth);

    /// <summary>Needs the instance's one worker for <see cref="Takes"/>.</summary>
    public sealed record Toil
    {
        public static readonly TimeSpan Takes = TimeSpan.FromMilliseconds(50);
    }

    /// <summary>The reply.</summary>
    /// <param name="Shard">Where it ran.</param>
    /// <param name="Generation">Under which ownership.</param>
    /// <param name="WasOwner">The instance still believed in its session when the handler ended.</param>
    public sealed record Done(string Shard, long Generation, bool WasOwner);
}
