using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;

namespace Divvy.Client.Calls.Json;

/// <summary>Reads the instructions of a method, without those that a debug build or a coverage tool has added. So a
/// type is stored in the same way in every build.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = Trimming.InspectsOnly)]
internal static class MethodCode
{
    private const byte TwoByteCode = 0xFE;

    private static readonly string[] coverageTools = ["Coverlet.", "AltCover.", "Microsoft.CodeCoverage."];

    private static readonly Dictionary<short, OpCode> codes = typeof(OpCodes).GetFields()
        .Select(field => field.GetValue(null)).OfType<OpCode>().ToDictionary(code => code.Value);

    /// <summary>Empty if the code is not available, as after compilation ahead of time.</summary>
    public static Instruction[] Of(MethodBase method)
    {
        var bytes = RuntimeFeature.IsDynamicCodeSupported ? method.GetMethodBody()?.GetILAsByteArray() ?? [] : [];
        List<Instruction> code = [];
        for (var at = 0; at < bytes.Length;)
        {
            code.Add(Read(method, bytes, ref at));
            code.RemoveRange(code.Count - AddedAtEnd(code), AddedAtEnd(code));
        }

        return [.. code];
    }

    /// <summary>How many of the last instructions do nothing, or only count that the code has run.</summary>
    private static int AddedAtEnd(List<Instruction> code) => code switch
    {
        [.., { Name: "nop" }] => 1,
        [.., { Name: "call", Member: MethodInfo hit }] when IsOfCoverageTool(hit) => 1 + hit.GetParameters().Length,
        [.., { Name: "ldsfld", Member: { } hits }, _, { Name: "add" }, _, { Name: "stind.i1" }]
            when IsOfCoverageTool(hits) => 5,
        _ => 0,
    };

    private static bool IsOfCoverageTool(MemberInfo member) =>
        coverageTools.Any(tool => member.DeclaringType?.FullName?.StartsWith(tool, StringComparison.Ordinal) == true);

    private static Instruction Read(MethodBase method, byte[] bytes, ref int at)
    {
        var code = codes[bytes[at] == TwoByteCode ? BinaryPrimitives.ReadInt16BigEndian(bytes.AsSpan(at)) : bytes[at]];
        var operand = bytes.AsSpan(at + code.Size);
        at += code.Size + SizeOf(code.OperandType, operand);
        if (code.OperandType is OperandType.InlineField or OperandType.InlineMethod)
            return new(code.Name!, Resolve(method, BinaryPrimitives.ReadInt32LittleEndian(operand)));
        if (code.Value >= OpCodes.Ldarg_0.Value && code.Value <= OpCodes.Ldarg_3.Value)
            return new("ldarg", Argument: code.Value - OpCodes.Ldarg_0.Value);
        var name = code.Name!.EndsWith(".s", StringComparison.Ordinal) ? code.Name[..^2] : code.Name;
        return new(name, Argument: name is "ldarg" or "ldarga" or "starg" ? operand[0] : -1);
    }

    private static int SizeOf(OperandType type, ReadOnlySpan<byte> operand) => type switch
    {
        OperandType.InlineNone => 0,
        OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
        OperandType.InlineVar => 2,
        OperandType.InlineI8 or OperandType.InlineR => 8,
        OperandType.InlineSwitch => 4 + (4 * BinaryPrimitives.ReadInt32LittleEndian(operand)),
        _ => 4,
    };

    private static MemberInfo? Resolve(MethodBase method, int token)
    {
        try
        {
            return method.Module.ResolveMember(token, method.DeclaringType!.GetGenericArguments(), null);
        }
        catch (Exception missing) when (missing is IOException or TypeLoadException or MissingMemberException)
        {
            // The code names an assembly that the application does not need.
            return null;
        }
    }

    /// <param name="Name">The operation, without the suffix of its short form.</param>
    /// <param name="Member">The field or method that it names.</param>
    /// <param name="Argument">The argument that it uses, where 0 is <c>this</c>; -1: none.</param>
    internal readonly record struct Instruction(string Name, MemberInfo? Member = null, int Argument = -1);
}
