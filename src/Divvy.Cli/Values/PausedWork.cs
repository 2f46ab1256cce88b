using Divvy.Coordination.Monitoring;

namespace Divvy.Cli.Values;

/// <summary>A namespace that a restore has paused, and the work that waits in it.</summary>
internal sealed record PausedWork(string Namespace, IReadOnlyList<WorkView> Work)
{
    public string[] ToLines()
    {
        var paused = $"{Namespace} is paused until you run 'divvy ns resume {Namespace}'.";
        if (Work.Count == 0)
            return [$"{paused} This backup has no work that is due. If the values are elsewhere, run"
                + $" 'divvy entities pending -n {Namespace}'."];
        using var table = new StringWriter { NewLine = "\n" };
        StatusCommands.TableOf(Work).WriteTo(table);
        return [$"{paused} This work then runs, and may have run before:", .. table.ToString().TrimEnd().Split('\n')];
    }
}
