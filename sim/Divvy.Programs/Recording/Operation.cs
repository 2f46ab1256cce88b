using Divvy.Programs.Language;

namespace Divvy.Programs.Recording;

/// <summary>An operator's command or a fault, with the time in which it can have acted.</summary>
internal sealed record Operation(Instruction Instruction, TimeSpan Began, TimeSpan Ended)
{
    public Op Op => Instruction.Op;
}
