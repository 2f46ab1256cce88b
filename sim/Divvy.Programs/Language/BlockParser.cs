using System.Globalization;

namespace Divvy.Programs.Language;

/// <summary>Reads the text of <see cref="Instruction"/>s.</summary>
internal sealed class BlockParser
{
    private const int MaxDepth = 32;
    private const int MaxTimes = 10_000;

    private static readonly Dictionary<string, Op> ops = Enum.GetValues<Op>().ToDictionary(Instruction.WordOf, StringComparer.OrdinalIgnoreCase);

    private readonly string[] words;
    private int position;

    private BlockParser(string text)
    {
        var spaced = text.Replace("{", " { ").Replace("}", " } ").Replace(";", " ; ");
        words = spaced.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
    }

    /// <summary>The next word, which is empty at the end.</summary>
    private string Next => position < words.Length ? words[position] : "";

    /// <exception cref="FormatException">The text is not a block.</exception>
    public static List<Instruction> Parse(string text) => new BlockParser(text).ReadBlock(depth: 0);

    private static int NumberOf(string word) => int.TryParse(word, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
        ? number
        : throw new FormatException($"'{word}' is not a whole number");

    private List<Instruction> ReadBlock(int depth)
    {
        if (depth > MaxDepth)
            throw new FormatException($"blocks are nested more than {MaxDepth} deep");
        var end = depth == 0 ? "" : "}";
        List<Instruction> block = [];
        while (!Skip(end))
        {
            if (Next is "")
                throw new FormatException("a '}' is missing");
            block.Add(ReadInstruction(depth));
            if (!Skip(";") && Next is not ("" or "}"))
                throw new FormatException($"a ';' is missing before '{Next}'");
        }

        return block;
    }

    private Instruction ReadInstruction(int depth)
    {
        var times = Next is [>= '0' and <= '9', .., 'x'] ? NumberOf(Take()[..^1]) : 1;
        if (times is < 1 or > MaxTimes)
            throw new FormatException($"an instruction can be repeated 1 to {MaxTimes} times");
        var word = Take();
        if (!ops.TryGetValue(word, out var op))
            throw new FormatException($"'{word}' is not an instruction");
        var name = Next is [var first, ..] && char.IsAsciiLetter(first) ? Take() : "";
        var number = Next is ['-' or (>= '0' and <= '9'), ..] ? NumberOf(Take()) : 0;
        if (number < 0 && op != Op.Set)
            throw new FormatException($"the number of '{word}' must not be negative");
        return new(op, name, number) { Times = times, Body = Skip("{") ? ReadBlock(depth + 1) : [] };
    }

    private string Take()
    {
        var word = Next;
        position++;
        return word;
    }

    private bool Skip(string word)
    {
        var isNext = Next == word;
        if (isNext)
            position++;
        return isNext;
    }
}
