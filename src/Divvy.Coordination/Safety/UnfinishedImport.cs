using Divvy.Ownership.Layout;

namespace Divvy.Coordination.Safety;

/// <summary>What operators are told about an import that has changed some values, and has not finished.</summary>
/// <param name="Problem">A clause.</param>
/// <param name="Remedy">A clause.</param>
internal sealed record UnfinishedImport(string Problem, string Remedy)
{
    /// <summary>Null: no import holds the namespace.</summary>
    public static UnfinishedImport? Find(string space, IEnumerable<PauseHold> holds) =>
        holds.FirstOrDefault(hold => hold.UntilMs == PauseHold.UntilImported) is { Import: var file }
            ? new(
                $"the import of {file} into {space} has not finished, so only some of its values are stored",
                $"if it has stopped, run it again, or keep that mix with 'divvy ns resume {space} --force'")
            : null;
}
