namespace Divvy.Programs.Recording;

/// <summary>Records runs, and keeps the projected table and the log. It outlives the nodes. Thread-safe.</summary>
public sealed class Outside(TimeProvider time) : IOutside
{
    private readonly Lock gate = new();
    private readonly long created = time.GetTimestamp();
    private readonly Dictionary<long, Run> runs = [];
    private readonly Dictionary<string, int> runsOfCauses = [];
    private readonly Dictionary<string, Row> table = [];
    private readonly Dictionary<string, TableOwner> owners = [];
    private readonly List<(TimeSpan At, Row Row)> writes = [];
    private readonly List<Stall> stalls = [];
    private readonly List<LogRecord> log = [];
    private long lastRun;

    /// <summary>Raised when a run begins, so that a simulation can trace it.</summary>
    public event Action<RunStart>? Began;

    internal TimeProvider Time => time;

    internal TimeSpan Now => time.GetElapsedTime(created);

    /// <summary>When a turn or an effect last began or ended.</summary>
    internal TimeSpan LastActivity { get; private set; }

    /// <summary>Whether a node with the former release has executed a run of the current script.</summary>
    internal bool HasFormerRelease { get; private set; }

    public Task<RunTicket> BeginAsync(RunStart start)
    {
        Began?.Invoke(start);
        lock (gate)
        {
            var earlier = runsOfCauses.GetValueOrDefault(start.Cause);
            runsOfCauses[start.Cause] = earlier + 1;
            HasFormerRelease |= start.IsOfFormerRelease;
            lastRun++;
            runs[lastRun] = new(lastRun, start, Now);
            if (start.Role != Role.Client)
                LastActivity = Now;
            return Task.FromResult(new RunTicket(lastRun, earlier));
        }
    }

    public Task EndAsync(RunEnd end)
    {
        lock (gate)
        {
            if (!runs.TryGetValue(end.Run, out var run))
                return Task.CompletedTask;
            if (run.Role != Role.Client)
                LastActivity = Now;
            run.Ended = Now;
            run.End = end;
            return Task.CompletedTask;
        }
    }

    public Task WriteRowsAsync(IReadOnlyList<Row> rows)
    {
        lock (gate)
        {
            foreach (var row in rows.Where(row => row.Version > (table.GetValueOrDefault(row.Key)?.Version ?? 0)))
            {
                table[row.Key] = row;
                writes.Add((Now, row));
            }

            return Task.CompletedTask;
        }
    }

    public Task<TableOwner> ReadOwnerAsync(string projection)
    {
        lock (gate)
            return Task.FromResult(owners.GetValueOrDefault(projection) ?? new(null, 0));
    }

    public Task<bool> TryWriteOwnerAsync(string projection, string? expected, TableOwner owner)
    {
        lock (gate)
        {
            if (owners.TryGetValue(projection, out var known) && known.Name != expected)
                return Task.FromResult(false);
            owners[projection] = owner with { Version = Math.Max(owner.Version, known?.Version ?? 0) };
            return Task.FromResult(true);
        }
    }

    public Task<IReadOnlyList<Row>> ReadRowsAsync()
    {
        lock (gate)
            return Task.FromResult<IReadOnlyList<Row>>([.. table.Values.Where(row => !row.IsDeleted)]);
    }

    public Task<LogPage> ReadLogAsync(int from)
    {
        lock (gate)
            return Task.FromResult(new LogPage([.. log.Skip(from)], log.Count));
    }

    /// <summary>Records that a projection's table holds a write of a node, from now on.</summary>
    public void NoteStall(string node, string projection, TimeSpan duration)
    {
        lock (gate)
            stalls.Add(new(node, projection, Now, Now + duration));
    }

    internal void Append(LogRecord record)
    {
        lock (gate)
            log.Add(record);
    }

    /// <summary>Copies what has been recorded into a history.</summary>
    internal void CopyTo(History history)
    {
        lock (gate)
        {
            history.Runs = [.. runs.Values.Where(run => history.Includes(run.Job)).OrderBy(run => run.Id)];
            history.Records = log.FindAll(record => history.Includes(record.Job));
            history.RowWrites = writes.ToLookup(write => write.Row.Key);
            history.Stalls = [.. stalls];
            history.Ended = Now;
        }
    }

    /// <summary>Forgets the runs of earlier scripts.</summary>
    internal void Clear()
    {
        lock (gate)
        {
            HasFormerRelease = false;
            runs.Clear();
            runsOfCauses.Clear();
            writes.Clear();
            stalls.Clear();
        }
    }
}
