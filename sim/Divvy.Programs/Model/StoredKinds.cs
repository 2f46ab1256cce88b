using Divvy.Programs.Application;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Model;

/// <summary>Tells exported values apart by the table of stored records in docs/design/entities.md.</summary>
internal static class StoredKinds
{
    public const string State = "state";

    /// <summary>A value that is due has this much more as its expiry.</summary>
    private const long DueOffsetMs = 200_000_000_000_000;

    public static string KindOf(ExportedValue value) => value.Name.Split('/', ':') is ["~divvy", _, var kind, ..] ? kind : State;

    /// <summary>Whether a value marks a turn that has begun. The former release ignores it.</summary>
    public static bool IsBegunTurn(ExportedValue value) => KindOf(value) is "begun";

    /// <summary>Whether a value is work that will run without an operator.</summary>
    public static bool IsUnfinished(ExportedValue value) => KindOf(value) switch
    {
        "out" or "effect" or "retry" or "bundle" or "trash" or "erase" or "cleanup" => true,
        "timer" => value.ExpiresMs < DueOffsetMs + Interpreter.DistantDate.ToUnixTimeMilliseconds(),
        _ => false,
    };
}
