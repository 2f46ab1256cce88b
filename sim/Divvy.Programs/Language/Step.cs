namespace Divvy.Programs.Language;

/// <summary>One line of a script: a client's program, an operator's command or a fault.</summary>
/// <param name="AtMs">When it begins, from the start of the script or the end of the last <see cref="Op.Later"/>.</param>
/// <param name="Instruction">What happens.</param>
public sealed record Step(int AtMs, Instruction Instruction)
{
    public override string ToString() => $"at {AtMs}: {Instruction}";
}
