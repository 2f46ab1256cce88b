using System.Collections;
using System.Runtime.CompilerServices;

namespace Divvy;

// Collects everything that is wrong with a set of options, so that all of it is reported at start. Each error
// is a sentence that begins with the setting: "Deadline: 00:00:00 is not above 0."
// A setting is named by the expression that is passed, without a leading "options.".
//
// This file has no XML comments: the OpenAPI generator merges those of referenced projects and fails on duplicates.
[Microsoft.CodeAnalysis.Embedded]
internal sealed class OptionErrors : IReadOnlyList<string>
{
    private const string Receiver = "options.";

    private readonly List<string> errors = [];

    public int Count => errors.Count;

    public string this[int index] => errors[index];

    // Throws if there are errors. The message lists all of them.
    public static void ThrowIfAny(IEnumerable<string> errors, string? parameter = "options")
    {
        if (string.Join(' ', errors) is { Length: > 0 } message)
            throw new ArgumentException(message, parameter);
    }

    // Adds the errors of nested options.
    public void AddRange(IEnumerable<string> others) => errors.AddRange(others);

    // Adds "Setting: problem." unless the condition holds.
    public void Require(bool holds, string setting, string problem)
    {
        if (!holds)
            errors.Add($"{NameOf(setting)}: {problem}.");
    }

    // Adds "Setting: value is not expected." unless the condition holds.
    public void Check<T>(
        T value, bool holds, string expected, [CallerArgumentExpression(nameof(value))] string name = "")
    {
        if (!holds)
            Require(false, name, value is string ? $"'{value}' is not {expected}" : $"{Text(value)} is not {expected}");
    }

    public void Positive<T>(T value, [CallerArgumentExpression(nameof(value))] string name = "")
        where T : struct, IComparable<T> => Check(value, value.CompareTo(default) > 0, "above 0", name);

    public void NotNegative<T>(T value, [CallerArgumentExpression(nameof(value))] string name = "")
        where T : struct, IComparable<T> => Check(value, value.CompareTo(default) >= 0, "0 or more", name);

    public void AtLeast<T>(T value, T least, [CallerArgumentExpression(nameof(value))] string name = "")
        where T : struct, IComparable<T> => Check(value, value.CompareTo(least) >= 0, $"at least {Text(least)}", name);

    public void InRange<T>(T value, T least, T most, [CallerArgumentExpression(nameof(value))] string name = "")
        where T : struct, IComparable<T> =>
        Check(value, value.CompareTo(least) >= 0 && value.CompareTo(most) <= 0, $"{Text(least)} to {Text(most)}", name);

    // Compares two settings, and names both.
    public void NotBelow<T>(
        T value,
        T other,
        [CallerArgumentExpression(nameof(value))] string name = "",
        [CallerArgumentExpression(nameof(other))] string otherName = "")
        where T : struct, IComparable<T> =>
        Require(value.CompareTo(other) >= 0, name, $"{Text(value)} is below {NameOf(otherName)} ({Text(other)})");

    public void Defined<T>(T value, [CallerArgumentExpression(nameof(value))] string name = "")
        where T : struct, Enum =>
        Check(value, Enum.IsDefined(value), $"one of {string.Join(", ", Enum.GetNames<T>())}", name);

    public IEnumerator<string> GetEnumerator() => errors.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private static string NameOf(string expression) =>
        expression.StartsWith(Receiver, StringComparison.Ordinal) ? expression[Receiver.Length..] : expression;

    private static string Text<T>(T value) => FormattableString.Invariant($"{value}");
}
