using System.Text.Json.Serialization;

namespace Divvy.Programs.Recording;

/// <summary>A block of instructions on its way to where it runs. It is the argument of all the interpreter's methods.</summary>
/// <param name="Path">The path of the instruction that has started it. It is the same in every run of that code.</param>
/// <param name="Parent">The run that has stored it as a message, timer or effect; otherwise 0.</param>
/// <param name="Code">The block.</param>
public sealed record Job(string Path, long Parent, string Code)
{
    /// <summary>Identifies stored work. It comes first, because the operators' lists cut long arguments.</summary>
    [JsonPropertyOrder(-1)]
    public string Work { get; init; } = WorkOf(Path, Parent);

    /// <summary>The tenant whose context its sender has passed.</summary>
    public string? Tenant { get; init; }

    /// <summary>Of a call: the results that its caller had got before. So the arguments of calls depend on what was read.</summary>
    public string Input { get; init; } = "";

    /// <summary>Of a call: the entities that wait for it.</summary>
    public IReadOnlyList<string> Callers { get; init; } = [];

    /// <summary>How long after the end of its caller's block a call was begun, or the call that it follows from; null: before that.</summary>
    public TimeSpan? LateBy { get; init; }

    /// <summary>Of a timer: its name.</summary>
    public string? Timer { get; init; }

    /// <summary>Of a recurring timer: an occurrence after this time cancels it.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>Of a recurring timer: an occurrence before this time cancels it too. A clock that is set far back would
    /// otherwise add hundreds.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? Since { get; init; }

    public static string WorkOf(string path, long parent) => parent == 0 ? path : $"#{parent}{path[path.LastIndexOf('.')..]}";
}
