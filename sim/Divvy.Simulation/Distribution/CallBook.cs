using Divvy.Simulation.Runs;

namespace Divvy.Simulation.Distribution;

/// <summary>Which typed calls have run. None runs twice unless it is repeatable and something is broken, and none runs
/// whose caller is told that it has not.</summary>
internal sealed class CallBook(Weather weather, RunReport report)
{
    private const string Promise = "calls run once";

    /// <summary>By their numbers: the calm in which they began.</summary>
    private readonly List<int?> calms = [];
    private readonly HashSet<long> settled = [];

    public long Begin()
    {
        calms.Add(weather.Calm);
        return calms.Count - 1;
    }

    public void Runs(long number, bool isIdempotent)
    {
        report.Count("calls run");
        var isCalm = calms[(int)number] is { } calm && calm == weather.Calm;
        if (!settled.Add(number) && (isCalm || !isIdempotent))
            report.Violated(Promise, $"call {number} runs again, or after its caller was told that it had not run");
    }

    public void HasNotRun(long number)
    {
        if (!settled.Add(number))
            report.Violated(Promise, $"the caller of call {number} is told that it has not run, and it has");
    }

    public void Answered(long number, CallMessages.Done done)
    {
        if (!done.WasOwner)
            report.Violated("answers of owners", $"call {number} is answered after the session's deadline");
    }
}
