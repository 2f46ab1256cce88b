namespace Divvy.Programs.Language;

/// <summary>What an instruction does. A script spells it in lower case. NAME, N and BODY are the instruction's
/// operands, and durations are in milliseconds. The order matters, because <see cref="Grammar"/> names ranges.</summary>
public enum Op
{
    /// <summary>Sets the state's value to N. The projected table rejects a negative value.</summary>
    Set,

    /// <summary>Clears the state.</summary>
    Clear,

    /// <summary>Deletes the entity.</summary>
    Delete,

    /// <summary>Sets the item NAME of the dictionary, with N bytes of padding.</summary>
    Put,

    /// <summary>Removes the item NAME of the dictionary.</summary>
    Remove,

    /// <summary>Adds an item with N bytes of padding to the list.</summary>
    Append,

    /// <summary>Removes the list's first item.</summary>
    Take,

    /// <summary>Clears both collections.</summary>
    Empty,

    /// <summary>Reads both collections.</summary>
    Scan,

    /// <summary>Publishes an event.</summary>
    Publish,

    /// <summary>Waits until earlier turns are stored.</summary>
    Flush,

    /// <summary>Sends BODY to the entity NAME as a message.</summary>
    Send,

    /// <summary>Sends the witness of NAME a message that it cannot read. That is parked, even if BODY has a failure handler.</summary>
    Stray,

    /// <summary>Sets the timer NAME, which runs BODY once after N.</summary>
    After,

    /// <summary>Sets the timer NAME for a date that no test reaches.</summary>
    Distant,

    /// <summary>Sets the timer NAME, which runs BODY at the interval N, and once for missed occurrences.</summary>
    Every,

    /// <summary>Like <see cref="Every"/>, but it fires for each missed occurrence.</summary>
    Each,

    /// <summary>Like <see cref="Every"/>, with a cron expression in a time zone. It skips missed occurrences.</summary>
    Cron,

    /// <summary>Cancels the timer NAME.</summary>
    Disarm,

    /// <summary>Sets the recurring timer NAME again, with the schedule and the arguments that it has.</summary>
    Renew,

    /// <summary>Starts an effect that runs BODY, and keeps its identifier under NAME.</summary>
    Effect,

    /// <summary>Like <see cref="Effect"/>, in an ordered class.</summary>
    Ordered,

    /// <summary>Cancels the effect NAME.</summary>
    Cancel,

    /// <summary>In the body of an effect, BODY is its result handler.</summary>
    OnResult,

    /// <summary>In the body of a message, timer or effect, BODY is its failure handler.</summary>
    OnFailure,

    /// <summary>Calls the entity NAME, which runs BODY.</summary>
    Call,

    /// <summary>Like <see cref="Call"/>, with the idempotency key N. A client repeats it. As a step with an N from 100 on, it is
    /// the only call of an HTTP request that has the key (<see cref="SingleCallRequests"/>).</summary>
    Keyed,

    /// <summary>Reads the entity NAME. The reply has N bytes of padding.</summary>
    Read,

    /// <summary>Like <see cref="Read"/>, with a method that is not read-only but changes nothing.</summary>
    Peek,

    /// <summary>Asks whether the entity NAME exists.</summary>
    Exists,

    /// <summary>Looks for the entity NAME in the list of its class, in pages of N keys if N is given.</summary>
    List,

    /// <summary>Creates identifiers.</summary>
    NewId,

    /// <summary>Makes the state's value an argument of the following calls.</summary>
    Value,

    /// <summary>Makes the time an argument of the following calls.</summary>
    Time,

    /// <summary>Runs BODY.</summary>
    Do,

    /// <summary>Runs BODY, and continues if it fails.</summary>
    Try,

    /// <summary>Runs BODY without its last instruction. If that fails, it runs the last one, and throws the failure again.</summary>
    Compensate,

    /// <summary>Runs BODY if the state's value is N.</summary>
    If,

    /// <summary>Runs the instructions of BODY concurrently, and awaits all of them.</summary>
    Together,

    /// <summary>Like <see cref="Together"/>. The order in which they end is an argument of the following calls. It is taken
    /// with <c>Task.WhenAny</c>, or with <c>Task.WhenEach</c> if N is given.</summary>
    Race,

    /// <summary>Runs the instructions of BODY with <c>Parallel.ForEachAsync</c>, two at a time.</summary>
    Parallel,

    /// <summary>Starts BODY, and throws an exception if it has not ended after N.</summary>
    Within,

    /// <summary>Starts BODY, and does not await it.</summary>
    Abandon,

    /// <summary>Runs BODY, whose calls have the context of the tenant NAME.</summary>
    As,

    /// <summary>Waits for N.</summary>
    Wait,

    /// <summary>Throws an exception.</summary>
    Throw,

    /// <summary>Throws a declared exception.</summary>
    Decline,

    /// <summary>Throws an exception in the first N runs.</summary>
    Flaky,

    /// <summary>Subscribes to the events of the entity NAME for N.</summary>
    Watch,

    /// <summary>Reads the entity NAME, and then waits for up to N until it has the state of a later turn.</summary>
    Await,

    /// <summary>Waits until the table has the changes of the entity NAME.</summary>
    Sync,

    /// <summary>Delivers BODY to the entity NAME as the record of a batch. A client repeats it.</summary>
    Batch,

    /// <summary>Rebuilds the projections.</summary>
    Rebuild,

    /// <summary>Rewinds the log to its first record.</summary>
    Rewind,

    /// <summary>Deletes the entity NAME and its witness, without recording a turn.</summary>
    Erase,

    /// <summary>Sends an HTTP request of the user NAME with the idempotency key N, and repeats it. Its handler runs BODY.</summary>
    Request,

    /// <summary>Appends a record to the log, for which the entity NAME runs BODY.</summary>
    Record,

    /// <summary>Retries all parked work.</summary>
    Retry,

    /// <summary>Drops all parked work.</summary>
    Drop,

    /// <summary>Pauses the namespace for N.</summary>
    Pause,

    /// <summary>Exports all values, and imports them over themselves.</summary>
    Reimport,

    /// <summary>Exports all values, and imports them into a new cluster that replaces this one.</summary>
    Migrate,

    /// <summary>Waits until all work has ended, and then advances all clocks past every retention.</summary>
    Later,

    /// <summary>Moves shard number N to the node NAME. This and all following operations are the cluster's to perform.</summary>
    Move,

    /// <summary>Splits shard number N.</summary>
    Split,

    /// <summary>Merges shard number N with a neighbor.</summary>
    Merge,

    /// <summary>Kills the node NAME, and starts it after N.</summary>
    Crash,

    /// <summary>Kills all nodes, and starts them after N.</summary>
    PowerCut,

    /// <summary>Suspends the process of the node NAME for N.</summary>
    Freeze,

    /// <summary>Cuts the node NAME off from the other nodes for N.</summary>
    Isolate,

    /// <summary>Cuts the node NAME off from the next node for N.</summary>
    Cut,

    /// <summary>Stops the node NAME gracefully, and starts it after N.</summary>
    Quit,

    /// <summary>Cuts the node NAME off from the database for N.</summary>
    NoDatabase,

    /// <summary>Drops the packets from the node NAME to the next node for N. Only the simulator has this and the following faults.</summary>
    OneWay,

    /// <summary>Loses, doubles and reorders packets for N.</summary>
    BadNetwork,

    /// <summary>Kills the node NAME for good, so that only a quorum finishes the work.</summary>
    Lose,

    /// <summary>Runs the node NAME without the projections for N, as an earlier version of the application.</summary>
    Downgrade,

    /// <summary>Kills the node NAME in one of its next writes, and starts it after N.</summary>
    CrashInDisk,

    /// <summary>Kills the node NAME, and starts it with an empty disk after N.</summary>
    LostDisk,

    /// <summary>Blocks the disk of the node NAME for N.</summary>
    HungDisk,

    /// <summary>Slows the disk of the node NAME for N.</summary>
    SlowDisk,

    /// <summary>Fills the disk of the node NAME for N.</summary>
    FullDisk,

    /// <summary>Fails the next sync of the node NAME, and starts it after N.</summary>
    SyncFails,

    /// <summary>Has the embedded store reject some writes for N.</summary>
    FullStore,

    /// <summary>Fills the shard of the key NAME to its limit for N.</summary>
    FullShard,

    /// <summary>Sets the clock of the node NAME ahead by N, and back again after N.</summary>
    ClockStep,

    /// <summary>Changes the rate of the clock of the node NAME for N.</summary>
    Drift,

    /// <summary>Takes a backup, and after N stops the cluster and restores it.</summary>
    Restore,

    /// <summary>After N, the database loses the commits of that time under the running cluster.</summary>
    Failover,
}
