using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Divvy.Client.Calls.Json;

/// <summary>Guards the ignored members that a constructor computes from stored data, in a type that is read without the
/// arguments of that constructor. A write fails if reading would give such a member another value.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimming.InspectsOnly)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Trimming.InspectsOnly)]
internal static class DerivedFields
{
    private const BindingFlags Members = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    /// <param name="info">A contract whose objects a <see cref="DefaultFactory"/> creates.</param>
    public static void Guard(JsonTypeInfo info)
    {
        var derived = TypeLayout.IgnoredFields(info.Type).Where(field => IsDerived(field, info.Type)).ToList();
        if (derived.Count == 0)
            return;
        var comparer = new ValueComparer(info.Options);
        info.OnSerializing += value =>
        {
            if (TrialCopy.IsCopying)
                return;
            var copy = TrialCopy.Of(value, info);
            foreach (var field in derived)
            {
                if (comparer.FindDifference(field.GetValue(value), field.GetValue(copy)) is not null)
                    throw new JsonException(Explain(field, info.Type));
            }
        };
    }

    private static string Explain(FieldInfo lost, Type type) =>
        $"{TypeNames.Of(type)}.{TypeLayout.NameOf(lost)} has [JsonIgnore], and would be read with another value,"
        + " because reading cannot give the constructor its arguments. Remove [JsonIgnore], or compute the member in"
        + " its getter.";

    /// <summary>A field that code can fill on first use needs no constructor. Neither does one that only takes an
    /// argument of its own, such as a service, which the application has chosen not to store.</summary>
    private static bool IsDerived(FieldInfo field, Type type)
    {
        var isPlainProperty = field.DeclaringType!.GetProperties(Members).Any(one => Stores(one, field));
        if (!(field.IsInitOnly || isPlainProperty) || TypeLayout.IsLazy(field))
            return false;
        var stored = TypeLayout.StateFields(type);
        foreach (var constructor in field.DeclaringType.GetConstructors(Members))
        {
            var statements = constructor.GetParameters().Length == 0 ? [] : StatementsOf(constructor);
            var storedArguments = statements.Where(one => one.Target is null || IsStored(one.Target))
                .SelectMany(one => one.Arguments).ToHashSet();
            var own = statements.Where(one => one.Target?.HasSameMetadataDefinitionAs(field) == true);
            if (own.Any(one => storedArguments.Overlaps(one.Arguments) || one.UsesEarlierResults))
                return true;
        }

        return false;

        bool IsStored(FieldInfo target) => stored.Exists(target.HasSameMetadataDefinitionAs);
    }

    private static bool Stores(PropertyInfo property, FieldInfo field) =>
        TypeLayout.FieldOf(property)?.HasSameMetadataDefinitionAs(field) == true;

    /// <summary>Each one begins by loading the object, and ends by setting a member or calling another constructor.
    /// </summary>
    private static List<Statement> StatementsOf(ConstructorInfo constructor)
    {
        var type = constructor.DeclaringType!;
        List<Statement> statements = [];
        List<MethodCode.Instruction> open = [];
        foreach (var one in MethodCode.Of(constructor))
        {
            if (open.Count == 0 && one.Argument != 0)
                continue;
            var target = TargetOf(one, type);
            if (target is null && !(one is { Name: "call", Member: ConstructorInfo } && IsOf(one.Member, type)))
            {
                open.Add(one);
                continue;
            }

            statements.Add(new(target, [.. open.Select(part => part.Argument).Where(at => at > 0)], UsesResults(open)));
            open.Clear();
        }

        return statements;
    }

    /// <summary>Whether code loads the object a second time, or a variable that it has not set itself.</summary>
    private static bool UsesResults(List<MethodCode.Instruction> code)
    {
        var beforeVariables = code.Select(one => one.Name.Split('.')[0]).TakeWhile(name => name is not "stloc");
        return code.Count(one => one.Argument == 0) > 1 || beforeVariables.Contains("ldloc");
    }

    private static FieldInfo? TargetOf(MethodCode.Instruction one, Type type) => one switch
    {
        { Name: "stfld", Member: FieldInfo field } when IsOf(field, type) => field,
        { Member: MethodInfo { IsSpecialName: true } setter } when IsOf(setter, type) => TypeLayout.FieldOf(
            Array.Find(setter.DeclaringType!.GetProperties(Members), property => property.SetMethod == setter)),
        _ => null,
    };

    private static bool IsOf(MemberInfo member, Type type) => member.DeclaringType!.IsAssignableFrom(type);

    /// <param name="Target">The field that it sets; null: it calls another constructor.</param>
    /// <param name="Arguments">The constructor's arguments that it reads.</param>
    /// <param name="UsesEarlierResults">It reads a member or a variable.</param>
    private sealed record Statement(FieldInfo? Target, int[] Arguments, bool UsesEarlierResults);
}
