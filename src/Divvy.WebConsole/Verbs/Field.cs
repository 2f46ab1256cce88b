namespace Divvy.WebConsole.Verbs;

/// <summary>One input of a verb's form.</summary>
/// <param name="Name">As the admin API has it.</param>
/// <param name="Label">For people.</param>
/// <param name="Hint">What holds while it is empty.</param>
/// <param name="Choices">Null: any text.</param>
internal sealed record Field(string Name, string Label, string Hint = "", IReadOnlyList<string>? Choices = null);
