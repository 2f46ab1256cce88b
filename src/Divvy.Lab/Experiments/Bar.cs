namespace Divvy.Lab.Experiments;

/// <summary>Something that must hold.</summary>
/// <param name="Name">What.</param>
/// <param name="Passed">Whether it does.</param>
/// <param name="Measured">What was measured; null: there is nothing to measure.</param>
/// <param name="Limit">At most this much.</param>
/// <param name="Unit">Of both numbers.</param>
/// <param name="IsFloor">The limit is the least, and not the most.</param>
internal sealed record Bar(
    string Name, bool Passed, double? Measured = null, double? Limit = null, string Unit = "", bool IsFloor = false)
{
    /// <summary>Whether a correct system can miss it on an overloaded machine. Other checks are absolute.</summary>
    public bool DependsOnSpeed { get; init; }

    /// <summary>A limit on how long something takes.</summary>
    public static Bar Within(string name, double measured, double limit, string unit = "ms") =>
        AtMost(name, measured, Math.Round(limit, 1), unit).UnlessOverloaded();

    public static Bar AtMost(string name, double measured, double limit, string unit = "") =>
        new(name, measured <= limit, Math.Round(measured, 1), limit, unit);

    public static Bar AtLeast(string name, double measured, double limit, string unit = "") =>
        new(name, measured >= limit, Math.Round(measured, 1), limit, unit, IsFloor: true);

    public static Bar None(string name, long measured) => AtMost(name, measured, 0);

    public static Bar IsTrue(string name, bool holds) => new(name, holds);

    /// <summary>Returns the same check, marked as one that <see cref="DependsOnSpeed"/>.</summary>
    public Bar UnlessOverloaded() => this with { DependsOnSpeed = true };

    public override string ToString() => ToString(Passed ? Verdict.Pass : Verdict.Fail);

    public string ToString(Verdict result)
    {
        var verdict = result.ToWord();
        var side = IsFloor ? "at least" : "at most";
        return Measured is null
            ? $"{verdict}  {Name}"
            : $"{verdict}  {Name}: {$"{Measured:0.#} {Unit}".TrimEnd()} ({side} {Limit:0.#})";
    }
}
