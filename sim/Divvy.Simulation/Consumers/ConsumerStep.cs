namespace Divvy.Simulation.Consumers;

/// <summary>A statement of a generated <c>ProcessAsync</c>.</summary>
internal enum ConsumerStep
{
    /// <summary>Awaits something slow.</summary>
    Wait,

    /// <summary>Checkpoints without naming a record.</summary>
    Checkpoint,

    /// <summary>The same in a task that nobody awaits, which can outlive the call.</summary>
    CheckpointInBackground,

    /// <summary>Finishes some records, and checkpoints the last of them.</summary>
    CheckpointRecord,

    /// <summary>Announces a checkpoint of the last record.</summary>
    Announce,

    /// <summary>Sometimes checkpoints through another shard's checkpointer, or one of an earlier term.</summary>
    CheckpointElsewhere,

    /// <summary>Sometimes names a record of another shard.</summary>
    CheckpointForeignRecord,

    /// <summary>Sometimes throws.</summary>
    Throw,

    /// <summary>Sometimes names a record as the one that has failed, and finishes none, as after a rollback.</summary>
    Blame,

    /// <summary>Returns without finishing its records if its token is cancelled.</summary>
    ReturnIfCancelled,
}
