namespace Divvy.StorageFormats.Shapes;

/// <summary>Maps the types of one build to the shapes that a namespace has recorded. Immutable.</summary>
internal sealed class ShapeBinding
{
    private readonly List<ShapeIndex> versions = [];
    private readonly ShapeIndex? admitted;
    private readonly Dictionary<string, TypeHistory> histories = [];
    private readonly Dictionary<string, TypeShape> enums = [];
    private readonly Dictionary<string, string> conflicts = [];
    private readonly HashSet<string> accepted = [];
    private readonly HashSet<(string Type, string Member)> migrated = [];
    private readonly List<(string Type, TypeShape Older, ShapeIndex Shapes)> restrictions = [];

    private ShapeBinding()
    {
    }

    private ShapeBinding(ShapeSet build, ShapeRecord record, bool isAdmitted)
    {
        versions = record.Unfold();
        IsOfCaller = !isAdmitted;
        accepted.UnionWith(isAdmitted ? build.Accepted : record.Versions.SelectMany(one => one.Changes.Accepted));
        var own = isAdmitted ? ShapeAdmission.PositionOf(record, ShapeRecord.FingerprintOf(build)) : versions.Count;
        var shapes = ShapeIndex.Of(build);
        var lineage = isAdmitted && own < versions.Count ? record.LineageOf(own).ToHashSet() : null;
        histories = TypeHistory.Of(shapes, versions, own, lineage);
        HasHistory = versions.Count > (isAdmitted ? 1 : 0);
        Forms = StoredForms.Of(shapes, record, versions, own);
        foreach (var type in build.Types_.Where(type => type.IsNumbered))
            enums[type.Name] = isAdmitted ? versions[own][type.Name] : Numbered(type);
        migrated.UnionWith(
            from index in Enumerable.Range(0, own)
            where record.Versions[index].MigratedMembers.Count > 0
            from type in versions[index].Types.Values
            from member in type.Data
            where record.Versions[index].MigratedMembers.Contains($"{type.Name}.{member.Name}")
            select (type.Name, member.Name));
        if (!isAdmitted)
        {
            var numbered = build.Types_.ToDictionary(one => one.Name, one => enums.GetValueOrDefault(one.Name, one));
            conflicts = CallerCheck.FindConflicts(shapes with { Types = numbered }, record, versions);
            return;
        }
        admitted = versions[own];
        restrictions.AddRange(
            from older in record.Versions[own].RestrictedTo
            from pair in ShapeComparison.Of(versions[own], versions[older]).Pairs
            where pair.Differences.Exists(difference => difference.IsOfRange)
            select (pair.Written.Name, pair.Read, versions[older]));
    }

    /// <summary>For a build that has no record, or is its only version and declares nothing.</summary>
    public static ShapeBinding None { get; } = new();

    /// <summary>The build is not recorded, so it must not send a member of an enum that has no recorded number.
    /// </summary>
    public bool IsOfCaller { get; }

    /// <summary>Whether the record has other versions, which tell a removed member from a renamed one.</summary>
    public bool HasHistory { get; }

    public StoredForms Forms { get; } = StoredForms.None;

    private Func<TypeShape, MemberShape, string?>? FindDefault { get; init; }

    /// <param name="build">The build.</param>
    /// <param name="record">The record.</param>
    /// <param name="isAdmitted">The record admits the build. Otherwise, the process only calls the instances.</param>
    /// <param name="findDefault">See <see cref="ShapeApplicant.FindDefault"/>.</param>
    public static ShapeBinding Of(
        ShapeSet build, ShapeRecord record, bool isAdmitted,
        Func<TypeShape, MemberShape, string?>? findDefault = null) =>
        record.Versions.Count <= (isAdmitted && build is { WritesMarks: false, Accepted: [] } ? 1 : 0)
            ? None
            : new(build, record, isAdmitted) { FindDefault = findDefault };

    /// <summary>Whether the application has declared <c>AcceptChange</c> with an identifier.</summary>
    public bool Accepts(string id) => accepted.Contains(id);

    /// <summary>Null: no other version has stored the type.</summary>
    public TypeHistory? HistoryOf(string type) => histories.GetValueOrDefault(type);

    /// <summary>An enum with its stored numbers.</summary>
    public TypeShape Numbered(TypeShape type) => enums.GetValueOrDefault(type.Name)
        ?? EnumNumbers.Assign(type, HistoryOf(type.Name) ?? TypeHistory.ByName(type, versions));

    /// <summary>The types of running versions that hold only some values of a type.</summary>
    public List<(TypeShape Type, ShapeIndex Shapes)> RestrictionsOf(string type) =>
        [.. restrictions.Where(one => one.Type == type).Select(one => (one.Older, one.Shapes))];

    /// <summary>The members that show that a value needs a migration which the build lacks.</summary>
    public IEnumerable<string> UnmigratedOf(TypeShape type) =>
        from recorded in HistoryOf(type.Name)?.All ?? []
        from member in recorded.Data
        where migrated.Contains((recorded.Name, member.Name))
        where type.Find(member.Name) is null && !type.HasRemoved(member.Name)
        select member.Name;

    /// <summary>The members of a type whose default has changed, with the stored JSON of their first one. A value that
    /// is older than such a member keeps the meaning that it had.</summary>
    public IEnumerable<(string Member, string Json, bool NeedsMigration)> FormerDefaultsOf(string type)
    {
        foreach (var known in admitted?.Types.GetValueOrDefault(type)?.Data ?? [])
        {
            if (FirstWithDefaultOf(type, known) is not { } owner
                || owner.Find(known.Name) is not { DefaultJson: var json } first)
                continue;
            var member = WithOwnDefault(admitted![type], known);
            // A default that is random or depends on the time is not recorded, and would change with each read.
            var varies = member is { DefaultJson: "", IsOmissible: false, IsRequired: false };
            if (json is "null" && !varies)
                continue;
            var recorded = versions.First(version => owner.Equals(version.Types.GetValueOrDefault(owner.Name)));
            var parts = admitted.Reach([member.Type]).ToList();
            var isAlike = member.Type == first.Type
                || (KindOf(admitted, member) is not TypeKind.Opaque and var kind && kind == KindOf(recorded, first));
            if (varies && isAlike && IsKept(parts, recorded))
                yield return (member.Name, json, false);
            else if (json is "null")
                continue;
            else if (parts.Exists(part => part.Formers.Count > 0) && !recorded.Reach([first.Type]).Any(HasMigration))
                yield return (member.Name, json, true);
            else if (HasOtherDefault(member, json, isAlike) && (admitted.HasEnum(member) || IsKept(parts, recorded)))
                yield return (member.Name, json, false);
        }

        static bool HasMigration(TypeShape part) => part.Formers.Count > 0 || part.Mark != 0;

        // Version 0.4.0 has kept only defaults with enums, so its values have had the later ones.
        static bool IsKept(List<TypeShape> parts, ShapeIndex recorded) =>
            (recorded.HasRules || parts.Exists(part => part.IsNumbered)) && !parts.Exists(HasMigration);

        static TypeKind KindOf(ShapeIndex shapes, MemberShape member) =>
            shapes[member.Type] is { IsNullable: true } type ? shapes[type.Element].Kind : shapes[member.Type].Kind;

        static bool HasOtherDefault(MemberShape member, string json, bool isAlike) =>
            member is { DefaultJson: not "", IsOmissible: false }
            && json != member.DefaultJson
            && (isAlike || member.DefaultJson is "null" || json[0] == '"' == (member.DefaultJson[0] == '"'));
    }

    /// <summary>Why a caller must not use a place; null: it may.</summary>
    public string? FindConflict(PlaceKind kind, string owner, string name) =>
        conflicts.Count == 0 ? null : conflicts.GetValueOrDefault(Place.IdOf(kind, owner, name));

    /// <summary>The type with which a member's default was first recorded, which can be this version's.</summary>
    private TypeShape? FirstWithDefaultOf(string type, MemberShape member) =>
        HistoryOf(type) is not { } history ? null
        : history.FirstWithDefaultOf(member.Name)
            ?? (member.DefaultJson is not "" && history.Explains(member.Name) ? admitted![type] : null);

    /// <summary>Builds that differ only in an initializer are one version, whose record has the default of the first.
    /// </summary>
    private MemberShape WithOwnDefault(TypeShape owner, MemberShape member)
    {
        if (FindDefault is null)
            return member;
        var json = FindDefault(owner, member);
        return new(member)
        {
            DefaultJson = json is null ? "" : StoredDefaults.Of(json, admitted![member.Type], admitted),
        };
    }
}
