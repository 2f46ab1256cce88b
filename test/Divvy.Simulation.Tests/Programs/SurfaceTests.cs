using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using Divvy.Entities;
using Divvy.Programs.Application;

namespace Divvy.Simulation.Tests.Programs;

/// <summary>Whatever an application can do with an entity, the interpreter's compiled code does too.</summary>
public sealed class SurfaceTests
{
    private const BindingFlags Declared = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;
    private const string OnlyConverts = "It only converts the key from or to text.";

    private static readonly Type[] surface = [typeof(Entity), typeof(Entity<>), typeof(Entity<,>), typeof(EntityClient), typeof(EntityRef<>)];

    private static readonly Dictionary<string, string> reasons = new()
    {
        ["Entity.get_KeyAsGuid()"] = OnlyConverts,
        ["Entity.get_KeyAsLong()"] = OnlyConverts,
        ["Entity.Send(Guid)"] = OnlyConverts,
        ["Entity.Send(Int64)"] = OnlyConverts,
        ["EntityClient.Get(Guid)"] = OnlyConverts,
        ["EntityClient.Get(Int64)"] = OnlyConverts,
        ["EntityRef`1.ToString()"] = "It only formats the class and the key.",
    };

    private static readonly Dictionary<short, OpCode> opCodes =
        typeof(OpCodes).GetFields().Select(field => (OpCode)field.GetValue(null)!).ToDictionary(code => code.Value);

    [Fact]
    public void PublicMembers_WithoutAnInstruction_HaveAStatedReason()
    {
        var called = typeof(Interpreter).Assembly.GetTypes()
            .Where(type => type.Namespace == typeof(Interpreter).Namespace)
            .SelectMany(type => type.GetMethods(Declared))
            .SelectMany(CalledBy)
            .ToList();

        var unused = surface.SelectMany(type => type.GetMethods(Declared))
            .Where(member => member.IsPublic || member.IsFamily || member.IsFamilyOrAssembly)
            .Where(member => !called.Exists(member.HasSameMetadataDefinitionAs))
            .Select(member => $"{member.DeclaringType!.Name}.{member.Name}({string.Join(", ", member.GetParameters().Select(one => one.ParameterType.Name))})");

        unused.ShouldBe(reasons.Keys, ignoreOrder: true, "Give a new member an instruction in sim/Divvy.Programs, or a reason here.");
    }

    [Fact]
    public void Interpreter_SeesNoInternalsOfTheProduct() =>
        typeof(Interpreter).Assembly.GetReferencedAssemblies()
            .SelectMany(name => Assembly.Load(name).GetCustomAttributes<InternalsVisibleToAttribute>())
            .ShouldNotContain(friend => friend.AssemblyName == "Divvy.Programs");

    private static IEnumerable<MethodBase> CalledBy(MethodInfo method)
    {
        var code = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        for (var at = 0; at < code.Length;)
        {
            var op = opCodes[code[at] == 0xFE ? unchecked((short)(0xFE00 | code[at + 1])) : code[at]];
            at += op.Size;
            if (op.OperandType == OperandType.InlineMethod)
                yield return method.Module.ResolveMethod(BitConverter.ToInt32(code, at), method.DeclaringType!.GetGenericArguments(), method.GetGenericArguments())!;
            at += op.OperandType switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + (4 * BitConverter.ToInt32(code, at)),
                _ => 4,
            };
        }
    }
}
