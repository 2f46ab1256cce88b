using Divvy.Programs.Recording;

namespace Divvy.Programs.Application;

/// <summary>Collects the results that a run has got and the calls that it has begun, in their order. Thread-safe.</summary>
internal sealed class RunLog
{
    private readonly Lock gate = new();
    private readonly List<Observation> observations = [];
    private readonly List<string> calls = [];

    public void Add(Observation observation)
    {
        lock (gate)
            observations.Add(observation with { CallsBefore = calls.Count });
    }

    public void AddCall(string path)
    {
        lock (gate)
            calls.Add(path);
    }

    public RunEnd ToEnd(long run, string? error)
    {
        lock (gate)
            return new(run, error, [.. observations]) { Calls = [.. calls] };
    }
}
