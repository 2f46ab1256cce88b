using System.Text;

namespace Divvy.Types.Tests.Generation;

/// <summary>Writes a version as a C# namespace. Its class <c>Version</c> has the members that <see cref="Checking.Build"/> calls.</summary>
internal sealed class SourceWriter(Design design, string name, Random random)
{
    public const int Values = 6;

    public const string Usings = """
        global using System; global using System.Collections.Generic; global using System.Collections.Immutable; global using System.Linq;
        global using System.Text.Json; global using System.Text.Json.Serialization; global using Divvy.Client.Calls;
        global using Divvy.Client.Storage; global using Divvy.Types.Tests.Library; global using Microsoft.FSharp.Collections;
        global using Microsoft.FSharp.Core;
        """;

    private readonly StringBuilder source = new();

    private string Context => $"{name}Json";

    public string Write()
    {
        source.AppendLine($"namespace {name} {{");
        var leaves = design.Members.Concat(design.Former?.Members ?? []).Select(one => one.Leaf.Declaration);
        source.AppendJoin('\n', leaves.Where(one => one is not "").Distinct()).AppendLine(design.Types);
        WriteState(design, "", design.Former is null ? null : ("V1", design.Former));
        if (design.Former is { } former)
            WriteState(former, "V1", ("", design));
        if (design.IsSourceGenerated)
        {
            var listed = design.Former is null ? "" : "[JsonSerializable(typeof(StateV1))]";
            source.AppendLine($"[JsonSerializable(typeof(State))]{listed} public partial class {Context} : JsonSerializerContext;");
        }

        source.AppendLine("public static class Version {");
        source.AppendLine($"  public static void Declare(ShardStoreOptions store) {{ {Serializer()} {design.Declarations} }}");
        source.AppendLine("  public static State Make(int number) => number switch {");
        for (var number = 0; number < Values; number++)
        {
            var values = design.Members.Select(one => $".With{one.Id}({(number == 0 ? one.OrdinaryValue() : one.Value(random))})");
            source.AppendLine($"    {number} => new State(){string.Concat(values)},");
        }

        source.AppendLine("    _ => new State() };");
        var meanings = design.Members.Select(one => $"[{one.Id}] = {MeaningOf(one, $"state.Get{one.Id}()")}");
        source.AppendLine($"  public static Dictionary<int, string> Show(State state) => new() {{ {string.Join(", ", meanings)} }};");
        return source.AppendLine("} }").ToString();
    }

    private static string MeaningOf(Member member, string value) => member.Leaf.Unit switch
    {
        "CentsOf" => $"Meanings.OfEuros({value} / 100m)",
        "EurosOf" => $"Meanings.OfEuros({value})",
        _ => $"Meanings.Of({value})",
    };

    private static string Convert(Member from, Member to, string value) => (from.Leaf, to.Leaf) switch
    {
        ({ Unit: "CentsOf" }, { Unit: "EurosOf" }) => $"{value} / 100m",
        ({ Unit: "EurosOf" }, { Unit: "CentsOf" }) => $"(int)({value} * 100)",
        ({ Type: "string" }, { Type: "Coupon" }) => $"{value}?.ConvertAll(code => new Coupon(code))",
        ({ Type: "Coupon" }, { Type: "string" }) => $"{value}?.ConvertAll(coupon => coupon.Code)",
        _ => value,
    };

    private static string Declare(Member member)
    {
        var (type, name) = (member.Type, member.Name);
        var initial = member.Initial is null ? "" : $" = {member.Initial}";
        var end = initial is "" ? "" : $"{initial};";
        var field = $"{char.ToLowerInvariant(name[0])}{name[1..]}";
        var store = member.Style switch
        {
            Member.Form.View => $"{field} = value;",
            Member.Form.InitOnly => $"GetType().GetProperty(\"{name}\").SetValue(this, value);",
            _ => $"{name} = value;",
        };
        var declaration = member.Style switch
        {
            Member.Form.Property => $"{{ get; set; }}{end}",
            Member.Form.InitOnly => $"{{ get; init; }}{end}",
            Member.Form.PrivateSetter => $"{{ get; private set; }}{end}",
            Member.Form.Field => $"{initial};",
            Member.Form.View => $"=> {field}; private {type} {field}{initial};",
            _ => $"{{ get; set => field = Math.Clamp(value, 0, 100); }}{end}",
        };
        return $"  {member.Attributes} public {type} {name} {declaration} public void Set{member.Id}({type} value) {{ {store} }}";
    }

    private string Serializer()
    {
        string[] settings = [design.Options, design.IsSourceGenerated ? $"TypeInfoResolver = {Context}.Default" : ""];
        var given = string.Join(", ", settings.Where(one => one is not ""));
        return given is "" ? "" : $"store.Serializer = new JsonCallSerializer(new(JsonSerializerDefaults.Web) {{ {given} }});";
    }

    /// <param name="state">The version of the state.</param>
    /// <param name="suffix">Follows the names of its classes.</param>
    /// <param name="other">The version that it can be converted from.</param>
    private void WriteState(Design state, string suffix, (string Suffix, Design Design)? other)
    {
        source.AppendLine($"{state.Attributes} public sealed class Inner{suffix} {{");
        source.AppendJoin('\n', state.Members.Where(one => one.IsNested).Select(Declare)).AppendLine("}");
        source.AppendLine($"{state.Attributes} public sealed class State{suffix} {{ public Inner{suffix} Inner {{ get; set; }} = new();");
        source.AppendJoin('\n', state.Members.Where(one => !one.IsNested).Select(Declare)).AppendLine(state.Extras);
        foreach (var member in state.Members)
        {
            var owner = member.IsNested ? "Inner." : "";
            source.AppendLine($"  public {member.Type} Get{member.Id}() => {owner}{member.Name};");
            source.AppendLine($"  public State{suffix} With{member.Id}({member.Type} value) {{ {owner}Set{member.Id}(value); return this; }}");
        }

        if (other is var (otherSuffix, from))
        {
            var values = state.Members.Join(from.Members, to => to.Id, one => one.Id, (to, one) => $".With{to.Id}({Convert(one, to, $"old.Get{one.Id}()")})");
            source.AppendLine($"  public static State{suffix} From(State{otherSuffix} old) => new State{suffix}(){string.Concat(values)};");
        }

        source.AppendLine("}");
    }
}
