using System.Text.Json;
using System.Text.RegularExpressions;

namespace Divvy.StorageFormats.Shapes;

internal sealed partial class TypeShape
{
    public const string Set = "set";
    public const string Stack = "stack";
    public const string Abstract = "abstract";
    public const string Converted = " with a converter";
    public const string RejectsNull = "cannot be null";
    public const string RejectsUnknown = "rejects unknown members";
    public const string ComparesWith = "compares its elements with";
    public const string MergesEqual = "merges the elements that are equal";
    public const string MergesSorted = "merges the elements that are sorted alike";

    /// <summary>Its name without namespaces, as messages show it.</summary>
    public string Text => Qualifiers().Replace(Name, "").Replace('[', '<').Replace(']', '>').Replace("<>", "[]");

    /// <summary>Whether it is an enum that is stored as a number.</summary>
    public bool IsNumbered => Kind is TypeKind.Enum or TypeKind.Flags;

    /// <summary>Whether it is an option of F#. That is recorded as a list, and written as its one element or null.
    /// </summary>
    public bool IsOption => Kind == TypeKind.List && Options().IsMatch(Name);

    /// <summary>Whether its JSON is null, or else that of its <see cref="Element"/>.</summary>
    public bool IsNullable => Kind == TypeKind.Nullable || IsOption;

    /// <summary>Whether it is a struct that version 0.4.0 has not recorded as <see cref="IsNeverNull"/>.</summary>
    public bool IsNeverNullByRule => Rules.Contains(RejectsNull);

    /// <summary>Whether it is a set whose elements decide by their members which are the same.</summary>
    public bool MergesElements => Form is Set && (Rules.Contains(MergesEqual) || Rules.Contains(MergesSorted));

    /// <summary>The members that are written and read back.</summary>
    public IEnumerable<MemberShape> Data => Members.Where(member => !member.IsComputed);

    /// <summary>The names of the types that it refers to.</summary>
    public IEnumerable<string> Parts => Members.Concat(Derived).Select(member => member.Type).Concat(Formers)
        .Append(Element).Append(Key).Where(name => name is not "");

    public MemberShape? Find(string name)
    {
        var comparison = IsCaseSensitive ? StringComparison.Ordinal : StringComparison.OrdinalIgnoreCase;
        for (var index = 0; index < Members.Count; index++)
        {
            if (Members[index].Name.Equals(name, comparison))
                return Members[index];
        }
        return null;
    }

    public MemberShape? FindDerived(string name) => Derived.FirstOrDefault(derived => derived.Name == name);

    /// <summary>Whether it has a derived type that another type lacks.</summary>
    public bool HasDerivedBeyond(TypeShape other) => Derived.Any(derived => other.FindDerived(derived.Name) is null);

    /// <summary>The value of an object's discriminator; null: it has none.</summary>
    public string? DerivedNameOf(JsonElement json) =>
        Discriminator is not "" && json.TryGetProperty(Discriminator, out var name) ? name.ToString() : null;

    /// <summary>Whether a write replaces a stored member that the type does not read, instead of keeping it.</summary>
    public bool Overwrites(string member) =>
        Find(member) is not null || Ignored.Contains(member, StringComparer.OrdinalIgnoreCase);

    /// <summary>Whether a member of an enum is a further name of an earlier one.</summary>
    public bool IsAlias(MemberShape member) => Members.First(one => one.Stored == member.Stored).Name != member.Name;

    public bool HasRemoved(string member) =>
        Removed.Any(name => name.TrimStart('#').Equals(member.TrimStart('#'), StringComparison.OrdinalIgnoreCase));

    [GeneratedRegex(@"\w+[.+:]|`\d+")]
    private static partial Regex Qualifiers();

    [GeneratedRegex(@"^(call:)?Microsoft\.FSharp\.Core\.FSharp(Value)?Option`1")]
    private static partial Regex Options();
}
