namespace Divvy.Programs.Recording;

/// <summary>What runs a block.</summary>
public enum Role
{
    Client,
    Request,
    Effect,
    Call,
    Message,
    Timer,
    Result,
    Failure,
}

/// <summary>What a run knows when it begins.</summary>
/// <param name="Role">What runs.</param>
/// <param name="Job">Its argument.</param>
/// <param name="Cause">What may take effect only once: the job's path, with the occurrence or handler if it is one.</param>
/// <param name="Code">The block that it runs, which for a handler is a part of the job's.</param>
public sealed record RunStart(Role Role, Job Job, string Cause, string Code)
{
    public string Node { get; init; } = "";

    /// <summary>Whether its node runs the former release, in a soak with upgrades.</summary>
    public bool IsOfFormerRelease { get; init; }

    /// <summary>The key of the entity that runs it, or whose effect it is.</summary>
    public string Entity { get; init; } = "";

    /// <summary>The time by the node's clock.</summary>
    public DateTimeOffset Now { get; init; }

    public DateTimeOffset? DueAt { get; init; }

    /// <summary>The tenant of its context.</summary>
    public string? Tenant { get; init; }

    /// <summary>Of a turn: the entity as it has found it, without the items.</summary>
    public EntityView? Found { get; init; }

    /// <summary>Of an effect: its identifier. Of a handler: the identifier that it was told.</summary>
    public Guid EffectId { get; init; }

    /// <summary>Of an effect: the number of this attempt. Of a failure handler: how many have failed.</summary>
    public int Attempts { get; init; }

    public bool IsCancelled { get; init; }

    public bool IsDeclined { get; init; }

    public bool MayHaveRun { get; init; }

    /// <summary>What is wrong with the turn's object, scope or ambient values; null: nothing.</summary>
    public string? Leak { get; init; }
}

/// <summary>The number of a run, and how many runs its cause has had before.</summary>
public sealed record RunTicket(long Run, int EarlierRuns);

/// <summary>How a run has ended.</summary>
/// <param name="Run">Its number.</param>
/// <param name="Error">The type and message of its exception; null: it has returned.</param>
/// <param name="Observations">What its instructions have returned.</param>
public sealed record RunEnd(long Run, string? Error, IReadOnlyList<Observation> Observations)
{
    /// <summary>The paths of its calls of methods that are not read-only, in the order in which they began.</summary>
    public IReadOnlyList<string> Calls { get; init; } = [];

    /// <summary>What shows that its code has not run one piece at a time; null: nothing.</summary>
    public string? ThreadFault { get; init; }
}

/// <summary>What one instruction has returned.</summary>
public sealed record Observation(string Path, Language.Op Op, string Name, string Result)
{
    /// <summary>The instruction's number.</summary>
    public int Number { get; init; }

    /// <summary>The kind of its failure, whose message is then the result; null: it has succeeded.</summary>
    public string? Failure { get; init; }

    public bool MayHaveRun { get; init; }

    /// <summary>The <see cref="Job.Input"/> of a call.</summary>
    public string Input { get; init; } = "";

    /// <summary>How many of the run's <see cref="RunEnd.Calls"/> had begun when it returned.</summary>
    public int CallsBefore { get; init; }

    /// <summary>The reply of a read.</summary>
    public EntityView? View { get; init; }
}

/// <summary>An entity as a turn sees it.</summary>
/// <param name="Head">The run that has written the state; 0: the state is new.</param>
/// <param name="Value">The state's value.</param>
/// <param name="Timers">The names of its timers.</param>
/// <param name="Items">Its collections as text; null: they were not read.</param>
public sealed record EntityView(long Head, int Value, IReadOnlyList<string> Timers, string? Items = null);

/// <summary>A row of the projected table.</summary>
public sealed record Row(string Key, long Hash, long Version, long Head, bool IsDeleted);

/// <summary>A record of the log.</summary>
public sealed record LogRecord(string Key, Job Job);

/// <summary>Records of the log, and the number of all its records.</summary>
public sealed record LogPage(IReadOnlyList<LogRecord> Records, int Count);

/// <summary>The response to an HTTP request. Its status is 0 if none has arrived.</summary>
public sealed record Response(int Status, string Body)
{
    /// <summary>Whether the node has logged that it could not store this response.</summary>
    public bool IsUnstored { get; init; }

    public override string ToString() => $"{Status} {Body}{(IsUnstored ? " (not stored)" : "")}";
}

/// <summary>A value as an export has it.</summary>
public sealed record ExportedValue(string Key, byte[] Bytes, string Name = "", long ExpiresMs = 0);

/// <summary>An entry of the operators' list of parked work.</summary>
public sealed record ParkedWork(string Key, string Call, string Error);
