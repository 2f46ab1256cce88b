using Divvy.Simulation.Runs;

namespace Divvy.Simulation.Nodes;

/// <summary>Judges reads and writes. A value is the number of its write, and each write follows the value it replaced,
/// so all that was acknowledged or read of a key has to lie on one chain, on which no refused write does.</summary>
internal sealed class WriteBook(RunReport report)
{
    private readonly List<int> before = [0];
    private readonly Dictionary<string, int> newest = [];
    private readonly List<int> refused = [];

    public static IReadOnlyList<string> Keys { get; } = [.. Enumerable.Range(1, 6).Select(number => $"key-{number}")];

    public int Begun => before.Count;

    public int Begin(int replaced)
    {
        before.Add(replaced);
        return before.Count - 1;
    }

    public void Read(string key, int write, string node)
    {
        if (Follows(write, newest.GetValueOrDefault(key)))
            newest[key] = write;
        else
            report.Violated("no lost write", $"{node} has write {write} of {key}, which lacks write {newest[key]}");
    }

    public void Acknowledged(string key, int write, string node)
    {
        report.Count("writes acknowledged");
        if (!Follows(newest.GetValueOrDefault(key), write))
            Read(key, write, node);
    }

    public void Refused(int write) => refused.Add(write);

    /// <summary>Every key has a write that began when <see cref="Begun"/> was this, or later.</summary>
    public bool AllWrittenSince(int begun) => Keys.All(key => newest.GetValueOrDefault(key) >= begun);

    /// <summary>Returns what makes the book forget all that is acknowledged after this call, as old volumes do.</summary>
    public Action Mark()
    {
        var marked = newest.ToList();
        return () =>
        {
            Judge();
            newest.Clear();
            marked.ForEach(one => newest.Add(one.Key, one.Value));
        };
    }

    public void Judge()
    {
        foreach (var write in refused.Where(write => newest.Values.Any(last => Follows(last, write))))
            report.Violated("refused writes", $"write {write} was refused, and has happened");
    }

    private bool Follows(int write, int earlier)
    {
        while (write > earlier)
            write = before[write];
        return write == earlier;
    }
}
