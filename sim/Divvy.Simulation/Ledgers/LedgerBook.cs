using Divvy.Entities;
using Divvy.Simulation.Runs;

namespace Divvy.Simulation.Ledgers;

/// <summary>What callers and subscribers were told, to compare with the final states.</summary>
/// <remarks>A ledger's final history is the only order in which its operations can have happened. The calls are
/// linearizable if every result fits that order, and none is behind a result that was returned before its call began.
/// </remarks>
internal sealed class LedgerBook(RunReport report)
{
    public const string Stream = "stream";

    /// <summary>The sender of the same records when they come through <see cref="LedgerSource"/>.</summary>
    public const string Source = "stream copy";

    public static readonly string[] Keys = ["a", "b", "c", "d", "e"];

    public static readonly TimeSpan WorkLasts = TimeSpan.FromSeconds(7);

    private readonly Dictionary<string, int> floors = Keys.ToDictionary(key => key, _ => 0);
    private readonly List<(string Checker, string Key, int Place, int Operation)> sightings = [];
    private readonly List<(string Key, int Operation)> rejected = [];
    private readonly List<(string Checker, int Operation)> denied = [];
    private readonly Dictionary<int, string> responses = [];
    private int operations;

    /// <summary>The key of each record of the stream, and its number among those of that key.</summary>
    public List<(string Key, int Number)> Records { get; } = [];

    public OutsideWorld Outside { get; } = new(report);

    /// <summary>How many of them are checkpointed.</summary>
    public int Checkpoint { get; set; }

    /// <summary>Nothing is broken, so no call may fail.</summary>
    public bool IsCalm { get; set; }

    /// <summary>No more work is started.</summary>
    public bool IsOver { get; set; }

    public int InFlight { get; set; }

    public int WorkBegun { get; set; }

    /// <summary>The HTTP requests that any node may repeat.</summary>
    public List<LedgerRequest> Requests { get; } = [];

    public int NextOperation() => ++operations;

    public int FloorOf(string key) => floors[key];

    public void Returned(string key, int place, int operation, int least)
    {
        if (place < least)
            report.Violated("linearizable", $"a call found {key} at {place}, but it was at {least} before");
        floors[key] = Math.Max(floors[key], place);
        sightings.Add(("linearizable", key, place, operation));
    }

    public void Received(string key, EntityEvent<int> next, long after)
    {
        if (next.Sequence != after + 1)
            report.Violated("events", $"event {next.Sequence} of {key} came after {after}");
        sightings.Add(("events", key, (int)next.Sequence, next.Value));
    }

    public void Rejected(string key, int operation) => rejected.Add((key, operation));

    /// <summary>A caller was told that its operation has made no note.</summary>
    public void Denied(string checker, int operation) => denied.Add((checker, operation));

    /// <summary>A request has got a response, which is the note that it has made.</summary>
    public void Responded(LedgerRequest request, string note)
    {
        if (!note.StartsWith(request.User, StringComparison.Ordinal))
            report.Violated("requests", $"{request.User} has got the response '{note}'");
        if (!responses.TryAdd(request.Operation, note) && responses[request.Operation] != note)
            report.Violated("requests", $"request {request.Operation} has got '{responses[request.Operation]}', and then '{note}'");
        report.Count("keyed requests completed");
    }

    /// <summary>What has yet to happen; null: nothing.</summary>
    public (string Checker, string What)? FindPending(Dictionary<string, LedgerState> states)
    {
        foreach (var (key, state) in states)
        {
            if (state.Armed.Count > 0)
                return ("timers", $"timer {state.Armed.Keys.First()} of {key} has not fired");
            if (Keys.FirstOrDefault(from => states[from].Sent.GetValueOrDefault(key) != state.Heard.GetValueOrDefault(from)) is { } sender)
                return ("messages", $"{key} has not heard exactly what {sender} has sent");
            if (state.Heard.GetValueOrDefault(Stream) != Records.Count(record => record.Key == key))
                return ("records", $"{key} lacks records of the stream");
            if (state.Heard.GetValueOrDefault(Source) != Records.Count(record => record.Key == key))
                return ("records", $"{key} lacks records of the source");
        }

        return null;
    }

    public void Judge(Dictionary<string, LedgerState> states)
    {
        foreach (var (key, state) in states)
        {
            foreach (var fault in state.Faults.Take(1))
                report.Violated(fault.Contains($"of {Stream} ", StringComparison.Ordinal) ? "records" : fault.Split(':')[0], fault);
            if (state.Applied.Concat(state.Noted.Select(one => one.Operation)).CountBy(one => one).FirstOrDefault(one => one.Value > 1) is { Value: > 1 } twice)
                report.Violated("once", $"operation {twice.Key} took effect twice in {key}");
            report.Count("turns that added", state.Applied.Count);
            report.Count("messages and records applied", state.Heard.Values.Sum());
        }

        foreach (var (checker, key, place, operation) in sightings.Where(one => one.Place > 0))
        {
            if (states[key].Applied.ElementAtOrDefault(place - 1) != operation)
                report.Violated(checker, $"operation {operation} was seen at place {place} of {key}, and is not there");
        }

        foreach (var (key, operation) in rejected.Where(one => states[one.Key].Applied.Contains(one.Operation)))
            report.Violated("atomic", $"operation {operation} on {key} failed, and took effect");
        JudgeNotes(states.Values);
    }

    /// <summary>A turn or request ends with what the run that has made its call had read.</summary>
    private void JudgeNotes(IEnumerable<LedgerState> states)
    {
        var notes = states.SelectMany(state => state.Noted).ToLookup(one => one.Operation, one => one.Note);
        foreach (var (operation, note) in states.SelectMany(state => state.Asked).Where(one => !notes[one.Key].Contains(one.Value)))
            report.Violated("reruns", $"turn {operation} has ended with '{note}', but has noted '{string.Join(", ", notes[operation])}'");
        foreach (var (operation, note) in responses.Where(one => !notes[one.Key].Contains(one.Value)))
            report.Violated("requests", $"request {operation} has got '{note}', but has noted '{string.Join(", ", notes[operation])}'");
        foreach (var (checker, operation) in denied.Where(one => notes.Contains(one.Operation)))
            report.Violated(checker, $"operation {operation} was said to have had no effect, and has made a note");
    }
}
