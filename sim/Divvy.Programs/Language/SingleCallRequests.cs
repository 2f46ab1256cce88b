using System.Globalization;

namespace Divvy.Programs.Language;

/// <summary>Says how the attempts of a <see cref="Op.Keyed"/> step are sent if it is the only call of an HTTP request. Its number
/// chooses which of them reach an instance whose endpoint still keeps records, as during the rollout of a switch.</summary>
public static class SingleCallRequests
{
    public const int FirstKey = 100;

    /// <summary>For each attempt: a if the endpoint keeps its keys at the entity, and r if it keeps records.</summary>
    private static readonly string[] forms = ["aaa", "raa", "ara", "rar", "aar", "aaa"];

    private static readonly int[] sharing = [0, 5, 6];

    /// <summary>How many numbers differ in the forms and the timing of their attempts.</summary>
    public static int Variants => 2 * forms.Length;

    public static bool Includes(Instruction step) => step is { Op: Op.Keyed, Number: >= FirstKey };

    public static bool IsAtEntity(Instruction step, int attempt) => FormsOf(step)[attempt] == 'a';

    /// <summary>Its header. Some that never have a record use the key of one of their group's <see cref="Op.Request"/> steps,
    /// whose calls to the same entity are no repeats.</summary>
    public static string KeyOf(Instruction step)
    {
        var shared = Array.IndexOf(sharing, step.Number - FirstKey);
        return shared >= 0 && int.TryParse(step.Name.AsSpan(1), CultureInfo.InvariantCulture, out var group)
            ? $"{(10 * group) + 1 + shared}"
            : $"{step.Name}/{step.Number}";
    }

    /// <summary>Whether its attempts are sent at nearly the same time, as a hedging client does.</summary>
    public static bool IsHedged(Instruction step) => Includes(step) && (step.Number - FirstKey) / forms.Length % 2 == 1;

    private static string FormsOf(Instruction step) => forms[(step.Number - FirstKey) % forms.Length];
}
