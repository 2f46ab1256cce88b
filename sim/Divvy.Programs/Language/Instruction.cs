using System.Globalization;
using System.Text;

namespace Divvy.Programs.Language;

/// <summary>One instruction. Its text is <c>[TIMESx] OP [NAME] [NUMBER] [{ BODY; ... }]</c>.</summary>
public sealed record Instruction(Op Op, string Name = "", int Number = 0)
{
    private static readonly string[] words = [.. Enum.GetNames<Op>().Select(name => name.ToLowerInvariant())];

    public IReadOnlyList<Instruction> Body { get; init; } = [];

    /// <summary>How often it is repeated. A star in <see cref="Name"/> stands for the number of the repetition.</summary>
    public int Times { get; init; } = 1;

    /// <summary>The index of the node that a fault names: 0 for <c>n1</c>.</summary>
    public int Node => Name is ['n', >= '1' and <= '9' and var digit] ? digit - '1' : 0;

    public TimeSpan Duration => TimeSpan.FromMilliseconds(Number);

    public static string WordOf(Op op) => words[(int)op];

    public static string TextOf(IEnumerable<Instruction> block) => string.Join("; ", block);

    /// <summary>The instructions of a block as they are executed, each with the path that identifies it, such as
    /// <c>3call.0send</c> for the first instruction of the block whose path is <c>3call</c>.</summary>
    public static IEnumerable<(string Path, Instruction Instruction)> Unroll(string parent, IEnumerable<Instruction> block) =>
        block.SelectMany(one => one.Repetitions()).Select((one, index) => ($"{parent}.{index}{WordOf(one.Op)}", one));

    public IEnumerable<Instruction> Repetitions() => Enumerable.Range(0, Times)
        .Select(number => this with { Times = 1, Name = Name.Replace("*", $"-{number}", StringComparison.Ordinal) });

    /// <summary>This instruction and all that are nested in it.</summary>
    public IEnumerable<Instruction> Flatten() => Body.SelectMany(inner => inner.Flatten()).Prepend(this);

    /// <summary>This instruction and the nested ones that the same run executes.</summary>
    public IEnumerable<Instruction> FlattenOwn() => Op.IsControl() ? Body.SelectMany(inner => inner.FlattenOwn()).Prepend(this) : [this];

    public bool Has(Op op) => Body.Any(inner => inner.Op == op);

    public override string ToString()
    {
        var text = new StringBuilder();
        if (Times != 1)
            text.Append(CultureInfo.InvariantCulture, $"{Times}x ");
        text.Append(WordOf(Op));
        if (Name is not "")
            text.Append(' ').Append(Name);
        if (Number != 0)
            text.Append(CultureInfo.InvariantCulture, $" {Number}");
        if (Body.Count > 0)
            text.Append(" { ").Append(TextOf(Body)).Append(" }");
        return text.ToString();
    }
}
