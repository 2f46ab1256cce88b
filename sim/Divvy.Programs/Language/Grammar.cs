namespace Divvy.Programs.Language;

/// <summary>Says where each instruction can stand. The generator and the parser share it.</summary>
public static class Grammar
{
    private static readonly Op[] handlers = [Op.OnResult, Op.OnFailure];
    private static readonly Op[] failing = [Op.Wait, Op.Throw, Op.Decline, Op.Flaky];

    /// <summary>Those that need no entity, and can run concurrently.</summary>
    private static readonly Op[] calling =
        [.. Between(Op.Call, Op.NewId), .. Between(Op.Do, Op.As).Except([Op.If]), .. failing];

    private static readonly Op[] inTurn = [.. Between(Op.Set, Op.Cancel), Op.Value, Op.Time, Op.If, .. calling];
    private static readonly Op[] inWork = [Op.OnFailure, .. inTurn];
    private static readonly Op[] inEffect = [Op.Read, .. failing, .. handlers];

    /// <summary>The steps that are a client's program.</summary>
    public static IReadOnlyList<Op> Programs { get; } =
        [Op.Call, Op.Keyed, Op.Read, Op.Exists, Op.List, Op.Together, Op.As, Op.Watch, Op.Await, Op.Sync, Op.Batch, Op.Request, Op.Record];

    /// <summary>The steps that are an operator's command.</summary>
    public static IReadOnlyList<Op> Commands { get; } = [Op.Rebuild, Op.Rewind, .. Between(Op.Retry, Op.Merge)];

    public static IReadOnlyList<Op> Faults { get; } = Between(Op.Crash, Op.Failover);

    /// <summary>The instructions that can stand in the body of another.</summary>
    public static IReadOnlyList<Op> BodyOf(Op op) => op switch
    {
        Op.Call or Op.Keyed or Op.Batch or Op.Record or Op.OnResult or Op.OnFailure => inTurn,
        Op.Send or Op.After or Op.Every or Op.Each or Op.Cron => inWork,
        Op.Stray => [Op.OnFailure],
        Op.Effect or Op.Ordered => inEffect,
        Op.Request or (>= Op.Do and <= Op.As) => calling,
        _ => [],
    };

    public static bool IsTimer(this Op op) => op is >= Op.After and <= Op.Cron;

    public static bool IsRecurring(this Op op) => op is Op.Every or Op.Each or Op.Cron;

    public static bool IsEffect(this Op op) => op is Op.Effect or Op.Ordered;

    public static bool StoresWork(this Op op) => op is Op.Send or Op.Stray || op.IsTimer() || op.IsEffect();

    public static bool IsCall(this Op op) => op is Op.Call or Op.Keyed;

    public static bool IsRead(this Op op) => op is Op.Read or Op.Peek;

    /// <summary>Whether the run that executes it also executes its body.</summary>
    public static bool IsControl(this Op op) => op is >= Op.Do and <= Op.As;

    /// <summary>Whether its body can run beside other code of the same run.</summary>
    public static bool IsConcurrent(this Op op) => op is >= Op.Together and <= Op.Abandon;

    public static bool IsHandler(this Op op) => op is Op.OnResult or Op.OnFailure;

    public static bool IsFault(this Op op) => op >= Op.Crash;

    public static bool NeedsSimulator(this Op op) => op is Op.Migrate or Op.Later or >= Op.OneWay;

    public static bool NamesEntity(this Op op) =>
        op is Op.Send or Op.Stray or (>= Op.Call and <= Op.List) or Op.Watch or Op.Await or Op.Sync or Op.Batch or Op.Record;

    /// <summary>Returns why an instruction cannot be a step; null: it can.</summary>
    public static string? ErrorOf(Instruction step) => ErrorOf(step, [.. Programs, .. Commands, .. Faults], "as a step");

    private static string? ErrorOf(Instruction one, IReadOnlyList<Op> allowed, string place)
    {
        var word = Instruction.WordOf(one.Op);
        if (!allowed.Contains(one.Op))
            return $"'{word}' cannot stand {place}";
        if (one.Name is "" && (one.Op.NamesEntity() || one.Op.IsTimer() || one.Op is Op.Disarm or Op.Renew or Op.Request or Op.As))
            return $"'{word}' needs a name";
        var mayNameNode = one.Op == Op.Move || (one.Op.IsFault() && one.Op != Op.FullShard);
        if (mayNameNode && one.Name is not ("" or ['n', >= '1' and <= '9']))
            return $"'{one.Name}' is not a node: use n1 to n9";
        if (one.Op == Op.List && one.Number > 1000)
            return "a page of 'list' has at most 1000 keys";
        if (one.Op.IsRecurring() && one.Number is < 10 or > 30_000)
            return $"'{word}' needs an interval from 10 to 30000";
        return one.Body.Select(inner => ErrorOf(inner, BodyOf(one.Op), $"in '{word}'")).FirstOrDefault(error => error is not null);
    }

    private static Op[] Between(Op first, Op last) => [.. Enum.GetValues<Op>().Where(op => op >= first && op <= last)];
}
