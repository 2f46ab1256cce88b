namespace Divvy.Lab.Experiments;

/// <summary>What one scenario measured. Filled by the scenario.</summary>
internal sealed class ScenarioReport(string name)
{
    private readonly List<Bar> bars = [];
    private readonly List<string> facts = [];
    private readonly List<TimelineMark> timeline = [];

    public string Name { get; } = name;

    public IReadOnlyList<Bar> Bars => bars;

    /// <summary>Measurements that nothing is demanded of.</summary>
    public IReadOnlyList<string> Facts => facts;

    /// <summary>What happened when, from the scenario's start.</summary>
    public IReadOnlyList<TimelineMark> Timeline => timeline;

    /// <summary>Why the scenario could not be carried out; null: it was.</summary>
    public string? Failure { get; set; }

    /// <summary>Why the machine was too busy to judge times; null: it was not.</summary>
    public string? Overload { get; set; }

    /// <summary>Whether the <see cref="Failure"/> is that a wait of this scenario, or of one that it builds on, has
    /// timed out.</summary>
    internal bool HasTimedOut { get; set; }

    /// <summary>The verdict on the <see cref="Failure"/>.</summary>
    internal Verdict FailureVerdict => HasTimedOut && Overload is not null ? Verdict.Overloaded : Verdict.Fail;

    public Verdict Verdict => Failure is null
        ? bars.Select(VerdictOf).DefaultIfEmpty(Verdict.Fail).Max()
        : bars.Select(VerdictOf).Append(FailureVerdict).Max();

    public bool Passed => Verdict == Verdict.Pass;

    /// <summary>The sentence with which a report explains an overload; null: there is none that matters.</summary>
    internal string? OverloadNote =>
        Overload is null || Passed ? null : $"The machine was overloaded: {Overload}.";

    public Verdict VerdictOf(Bar bar)
    {
        if (bar.DependsOnSpeed && Overload is not null)
            return Verdict.Overloaded;
        return bar.Passed ? Verdict.Pass : Verdict.Fail;
    }

    /// <summary>Notes the phase that this scenario's times are compared with.</summary>
    public void CompareWith(Baseline baseline)
    {
        Fact(baseline.ToString());
        Overload ??= baseline.Overload;
    }

    public void Add(Bar bar) => bars.Add(bar);

    public void Fact(string fact) => facts.Add(fact);

    public void Mark(TimeSpan at, string what) => timeline.Add(new TimelineMark(at.TotalMilliseconds, what));
}
