using System.Reflection;

namespace Divvy.Testing;

/// <summary>Records what happens in one run, and says which step gets which fault. Thread-safe.</summary>
internal sealed class RunLog(IReadOnlyList<Fault> plan)
{
    private readonly Lock gate = new();
    private readonly List<Step> steps = [];
    private readonly List<TimelineEntry> timeline = [];
    private readonly List<Fault> injected = [];
    private readonly List<string> problems = [];
    private readonly Dictionary<(string Name, string? Key), int> counts = [];
    private bool hasEnded;

    public IReadOnlyList<Fault> Plan => plan;

    public IReadOnlyList<Step> Steps => Copy(steps);

    public IReadOnlyList<TimelineEntry> Timeline => Copy(timeline);

    public IReadOnlyList<Fault> Injected => Copy(injected);

    /// <summary>Whether a planned crash or move is still to come.</summary>
    public bool AwaitsNewOwner => plan.Except(Injected).Any(fault => fault.NeedsInstance);

    /// <summary>What fails the run whatever its invariant says, unless it also happens without faults.</summary>
    public IReadOnlyList<string> Problems => Copy(problems);

    /// <summary>What the scenario has thrown.</summary>
    public Exception? Thrown { get; private set; }

    /// <summary>Numbers a step, and returns it with the fault that is planned for it.</summary>
    public (Step Step, Fault? Fault) Reach(Step step)
    {
        lock (gate)
        {
            if (hasEnded)
                return (step, null);
            step = step with { Number = Count(step.Name, null), NumberOfKey = Count(step.Name, step.Key) };
            steps.Add(step);
            return (step, plan.FirstOrDefault(step.Matches));
        }
    }

    public void Add(string text, MethodBase? method = null) => Append(timeline, new(text, method, IsFault: false));

    public void AddProblem(string text) => Append(problems, text);

    public void NoteInjected(Fault fault)
    {
        Append(injected, fault);
        Append(timeline, new(fault.Description, null, IsFault: true));
    }

    /// <summary>Nothing is recorded afterwards, and no step gets a fault.</summary>
    public void End(Exception? thrown)
    {
        lock (gate)
        {
            hasEnded = true;
            Thrown = thrown;
        }
    }

    private int Count(string name, string? key) => counts[(name, key)] = counts.GetValueOrDefault((name, key)) + 1;

    private void Append<T>(List<T> list, T item)
    {
        lock (gate)
        {
            if (!hasEnded)
                list.Add(item);
        }
    }

    private List<T> Copy<T>(List<T> list)
    {
        lock (gate)
            return [.. list];
    }
}
