using System.Text.Json;

namespace Divvy.StorageFormats.Shapes;

/// <summary>The recorded types whose values one type of a build reads, and what follows from them. Immutable.</summary>
/// <param name="own">The build's type.</param>
/// <param name="earlier">Those of earlier versions, the latest first.</param>
/// <param name="later">Those of later versions.</param>
internal sealed class TypeHistory(TypeShape own, IReadOnlyList<TypeShape> earlier, IReadOnlyList<TypeShape> later)
{
    public IEnumerable<TypeShape> All => later.Concat(earlier);

    /// <summary>Whether a later version stores values as this type, and not as the source of a migration.</summary>
    public bool IsWrittenLater => later.Count > 0;

    /// <summary>The recorded members that the type lacks.</summary>
    public IEnumerable<MemberShape> Foreign =>
        All.SelectMany(type => type.Members).Where(member => own.Find(member.Name) is null);

    /// <summary>Whether a later version stores a member that the type lacks.</summary>
    public bool HasNewerMembers => later.Concat(RolledBack).SelectMany(type => type.Data)
        .Any(member => own.Find(member.Name) is null && (IsOfRolledBack(member.Name) || IsLater(member.Name)));

    /// <summary>Those of the earlier types that the build does not descend from, because they were rolled back.
    /// </summary>
    private List<TypeShape> RolledBack { get; init; } = [];

    /// <summary>Finds the history of each class, struct and enum of a build that has one.</summary>
    /// <param name="build">The build.</param>
    /// <param name="versions">The recorded versions.</param>
    /// <param name="position">The build's index among them, or their number if it is not recorded.</param>
    /// <param name="lineage">The versions that the build descends from; null: all earlier ones.</param>
    public static Dictionary<string, TypeHistory> Of(
        ShapeIndex build, IReadOnlyList<ShapeIndex> versions, int position, IReadOnlySet<int>? lineage = null)
    {
        var pairs = from index in Enumerable.Range(0, versions.Count).Reverse()
                    where index != position
                    from pair in ShapeComparison.Of(versions[index], build).Pairs
                    group (pair.Written, Index: index) by pair.Read.Name;
        return pairs.ToDictionary(
            found => found.Key,
            found => new TypeHistory(
                build[found.Key], Side(found, index => index < position), Side(found, index => index > position))
            {
                RolledBack = FindRolledBack(found),
            });

        // Versions share the object of a type that has not changed.
        List<TypeShape> FindRolledBack(IEnumerable<(TypeShape, int)> found) =>
        [
            .. Side(found, index => index < position && lineage?.Contains(index) == false).Except<TypeShape>(
                Side(found, index => lineage?.Contains(index) == true), ReferenceEqualityComparer.Instance),
        ];

        static List<TypeShape> Side(IEnumerable<(TypeShape Type, int Index)> found, Func<int, bool> counts) =>
        [
            .. found.Where(one => counts(one.Index)).Select(one => one.Type)
                .Distinct<TypeShape>(ReferenceEqualityComparer.Instance),
        ];
    }

    /// <summary>The history of an enum that no recorded place leads to. Its values can be in places that Divvy does not
    /// know, so it keeps the numbers that were recorded under its name.</summary>
    public static TypeHistory ByName(TypeShape type, IEnumerable<ShapeIndex> versions)
    {
        var named = versions.Reverse().Select(version => version.Types.GetValueOrDefault(type.Name));
        return new(type, [.. named.OfType<TypeShape>().Where(one => one.Kind == type.Kind).Distinct()], []);
    }

    /// <summary>Whether a member of an enum was last recorded as a further name of another one.</summary>
    public bool WasAlias(string member) =>
        All.FirstOrDefault(type => type.Find(member) is not null) is { } last && last.IsAlias(last.Find(member)!);

    /// <summary>The type with which a member's default was first recorded; null: none was.</summary>
    public TypeShape? FirstWithDefaultOf(string member) =>
        earlier.LastOrDefault(type => type.Find(member) is { DefaultJson: not "" });

    /// <summary>Whether the record shows why a value has or lacks a member, unlike the type.</summary>
    public bool Explains(string member) =>
        All.Any(type => type.Find(member) is { IsComputed: false } != own.Find(member) is { IsComputed: false });

    /// <summary>Whether a member that the type lacks holds nothing to keep: it was computed, or removed on purpose,
    /// or is the field behind a property that the type sets itself.</summary>
    public bool IsObsolete(string member)
    {
        var isTwin = member is ['#', ..] && own.Find(member.TrimStart('#')) is { IsComputed: false } known
            && later.Any(type => type.Find(member) is not null && type.Find(known.Name) is { IsComputed: false });
        if (isTwin || (own.HasRemoved(member) && own.Rules.Contains(TypeShape.RejectsUnknown)))
            return true;
        if (later.Any(type => type.Find(member) is { IsComputed: false }))
            return false;
        var last = earlier.FirstOrDefault(type => type.HasRemoved(member) || type.Find(member)?.IsComputed == false);
        return last is null ? All.Any(type => type.Find(member) is not null) : last.HasRemoved(member);
    }

    /// <summary>Whether a method can ignore a member of its argument that the type lacks: this version has removed it,
    /// or a later one has added it and has not set it. Null: the record does not say.</summary>
    public bool? CanIgnore(JsonProperty member)
    {
        var newer = IsOfRolledBack(member.Name) ? later.Concat(RolledBack) : later;
        var added = newer.Select(type => type.Find(member.Name)).Where(one => one is { IsComputed: false }).ToList();
        if (added.Count == 0)
            return earlier.Any(type => type.Find(member.Name) is not null) ? true : null;
        var defaults = added.Select(one => one!.DefaultJson).Where(json => json is not "").ToList();
        return defaults.Count == 0 ? null : defaults.Contains(member.Value.GetRawText());
    }

    private bool IsLater(string member) => later.Any(type => type.Find(member) is { IsComputed: false });

    /// <summary>Whether only versions that were rolled back have had a member, so that nobody has removed it.</summary>
    private bool IsOfRolledBack(string member) => !own.HasRemoved(member) && earlier.All(
        type => RolledBack.Contains(type, ReferenceEqualityComparer.Instance)
            || (type.Find(member) is not { IsComputed: false } && !type.HasRemoved(member)));
}
