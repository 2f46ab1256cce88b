namespace Divvy.StorageFormats.Shapes;

/// <summary>What a <see cref="ShapeFile"/> holds. It stands for a cluster that runs the build which has written it.
/// </summary>
/// <remarks>A migration exists for the values of an earlier version, so only that version shows what its removal would
/// break. It is kept for as long as the migration is, and gives such a change the identifier that a cluster gives it.
/// </remarks>
/// <param name="Current">The shapes of that build.</param>
/// <param name="Earlier">The places that have migrations, as they were before each change of those, oldest first. Each
/// set lists the changes that were accepted since.</param>
internal sealed record ShapeSnapshot(ShapeSet Current, IReadOnlyList<ShapeSet> Earlier)
{
    private const long RunningSession = 1;

    /// <inheritdoc cref="ShapeVersion.HasRules"/>
    public bool HasRules { get; init; } = true;

    /// <summary>The first snapshot. It assumes that the source type of each migration was stored.</summary>
    public static ShapeSnapshot Of(ShapeSet build)
    {
        var shapes = ShapeIndex.Of(build);
        List<ShapeSet> earlier = [];
        foreach (var (index, type) in build.Types_.Index())
        {
            foreach (var former in shapes.FormersOf(type))
            {
                var set = build.Clone();
                set.Types_[index].Formers.AddRange(type.Formers.Contains(former.Name) ? [] : [former.Name]);
                set.Types_[index].WrittenAs = former.Name;
                earlier.Add(Part(set, place => shapes.Reach([place.Type]).Contains(type), build.Accepted));
            }
        }
        return new(build, earlier);
    }

    /// <summary>The changes for which a cluster would reject a build.</summary>
    /// <param name="build">The build.</param>
    /// <param name="isRolling">The current version still runs when the build starts.</param>
    /// <param name="checkDefault">As <see cref="ShapeApplicant.CheckDefault"/>.</param>
    /// <exception cref="InvalidOperationException">An enum has no number left for a new member.</exception>
    public IReadOnlyList<ShapeChange> FindChanges(ShapeSet build, bool isRolling, DefaultCheck? checkDefault = null)
    {
        if (build.Equals(Current))
            return [];
        var applicant = new ShapeApplicant(build)
        {
            LiveSessions = isRolling ? [RunningSession] : [],
            CheckDefault = checkDefault,
        };
        return ShapeAdmission.Decide(ToRecord(), applicant).Changes;
    }

    /// <summary>The snapshot of a build that has no such changes.</summary>
    public ShapeSnapshot With(ShapeSet build)
    {
        var before = ShapeIndex.Of(Current);
        var after = ShapeIndex.Of(build);
        var replaced = Part(Current, place => !MigrationsOf(after, place).SetEquals(MigrationsOf(before, place)), []);
        var earlier = Earlier.Append(replaced).Select(
            set => Part(set, place => MigrationsOf(after, place).Count > 0, set.Accepted.Union(build.Accepted)));
        return new(build, [.. earlier.Where(set => set.Places.Count > 0)]);
    }

    private static HashSet<(string To, string From, bool IsReverted)> MigrationsOf(ShapeIndex shapes, Place place) =>
    [
        .. from type in shapes.Reach([shapes.Places.GetValueOrDefault(place.Id)?.Type ?? ""])
           from former in type.Formers
           select (type.Name, former, former == type.WrittenAs),
    ];

    /// <summary>Some of the places whose values are stored, with their types.</summary>
    private static ShapeSet Part(ShapeSet set, Func<Place, bool> isKept, IEnumerable<string> accepted)
    {
        var places = set.Places.Where(place => !place.IsTransient && isKept(place)).ToList();
        var types = ShapeIndex.Of(set).Reach(places.Select(place => place.Type));
        return new()
        {
            Places = { places },
            Types_ = { types.OrderBy(type => type.Name, StringComparer.Ordinal) },
            Accepted = { accepted },
        };
    }

    /// <summary>Records a version as an admission does, but without a check: the versions in between are not known.
    /// </summary>
    private static void Append(ShapeRecord record, ShapeSet set, IEnumerable<string> accepted)
    {
        var versions = record.Unfold();
        var shapes = ShapeIndex.Of(set);
        foreach (var (version, older) in record.Versions.Zip(versions))
            version.MigratedMembers.AddRange(ChangePolicy.FindMigratedMembers(older, shapes));
        var histories = TypeHistory.Of(shapes, versions, versions.Count);
        var types = set.Types_.Select(type => type.IsNumbered
            ? EnumNumbers.Assign(type, histories.GetValueOrDefault(type.Name) ?? TypeHistory.ByName(type, versions))
            : type);
        var numbered = new ShapeSet { Places = { set.Places }, Types_ = { types }, Accepted = { accepted } };
        record.Append(fingerprint: "", numbered, versions.LastOrDefault());
    }

    private static bool HasAnyRule(TypeShape type) => type.WrittenBy is not "" || type.Rules.Count > 0
        || type.Members.Any(member => member.WrittenBy is not "" || member.Rules.Count > 0);

    private ShapeRecord ToRecord()
    {
        var record = new ShapeRecord();
        foreach (var (index, set) in Earlier.Append(Current).Index())
            Append(record, set, index == 0 ? [] : Earlier[index - 1].Accepted);
        // The file does not say which release has described its earlier sets.
        foreach (var (index, version) in record.Versions.Index())
            version.HasRules = HasRules && (index == Earlier.Count || Earlier[index].Types_.Any(HasAnyRule));
        record.Sessions.Add(new AdmittedSession { Session = RunningSession, Version = Earlier.Count });
        return record;
    }
}
