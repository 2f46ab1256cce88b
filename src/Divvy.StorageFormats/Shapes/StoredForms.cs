namespace Divvy.StorageFormats.Shapes;

/// <summary>Knows from the record which type has to read a stored value, by its position and its mark (E36 in
/// docs/design/shapes.md). Immutable.</summary>
internal sealed class StoredForms
{
    private readonly Dictionary<string, int> marks;
    private readonly ILookup<string, Form> forms;

    private StoredForms(Dictionary<string, int> marks, IEnumerable<Form> forms)
    {
        this.marks = marks;
        this.forms = forms.ToLookup(form => form.Use.Read.Name);
    }

    /// <summary>For a process that has no record.</summary>
    public static StoredForms None { get; } = new([], []);

    /// <param name="build">The shapes of a build.</param>
    /// <param name="record">The record.</param>
    /// <param name="versions">Its versions.</param>
    /// <param name="own">The build's index among them, or their number if the process only calls.</param>
    public static StoredForms Of(ShapeIndex build, ShapeRecord record, IReadOnlyList<ShapeIndex> versions, int own)
    {
        if (!versions.Append(build).Any(version => version.Types.Values.Any(IsMigratedOrMarked)))
            return None;
        var all = FormsOf(build, versions).Select(form => form with
        {
            MayLackMark = record.Versions[form.Version].HasUnmarkedValues,
            IsEarlier = form.Version < own,
        }).ToList();
        var marks = own < versions.Count
            ? build.Types.Keys.ToDictionary(name => name, name => versions[own][name].Mark)
            : all.Where(form => !form.Use.Source.IsNullable).GroupBy(form => form.Use.Source.Name).ToDictionary(
                same => same.Key, same => same.MinBy(form => form.Use.Pair.Collect().Count)!.Use.Written.Mark);
        return new(marks, all);
    }

    /// <summary>Gives the types of a new version their marks. A type keeps the mark of the one whose values it reads
    /// unchanged. The target of a migration gets a new one when it is first stored.</summary>
    public static void Assign(ShapeSet set, IReadOnlyList<ShapeIndex> earlier)
    {
        var last = earlier.SelectMany(version => version.Types.Values).Select(type => type.Mark).DefaultIfEmpty().Max();
        if (last == 0 && !set.Types_.Any(IsMigratedOrMarked))
            return;
        var inherited = FormsOf(ShapeIndex.Of(set), earlier).ToLookup(form => form.Use.Source.Name, form => form.Use);
        // A nullable value has the mark of the type inside it.
        foreach (var type in set.Types_.Where(type => !type.IsNullable))
        {
            type.Mark = inherited[type.Name].Select(use => use.Written.Mark).FirstOrDefault(mark => mark != 0);
            if (type is { Mark: 0, Formers.Count: > 0, WrittenAs: "" })
                type.Mark = ++last;
        }

        // Where the target was stored already, a value that is reverted would have the same mark as those.
        foreach (var type in set.Types_.Where(type => type.WrittenAs is not ""))
        {
            var former = set.Types_.First(one => one.Name == type.WrittenAs);
            if (inherited[type.Name].Any(use => use.Written.Mark == former.Mark))
                former.Mark = ++last;
        }
    }

    /// <summary>The mark with which the build writes a type.</summary>
    public int MarkOf(string type) => marks.GetValueOrDefault(type);

    /// <summary>The mark with which a later version writes a type that this one still reverts; 0: none does.</summary>
    public int LaterMarkOf(string type) =>
        forms[type].FirstOrDefault(form => !form.IsEarlier && form.Use.Source.Name == type)?.Use.Written.Mark ?? 0;

    /// <summary>Whether an earlier version could not read a null at a position.</summary>
    public bool RejectsNull(string type, Position position) =>
        forms[type].Any(form => form is { IsEarlier: true, Use.IsNeverNull: true } && form.Use.Position == position);

    /// <summary>The types that can have a value's form. There are several only if a release without marks can have
    /// written it, and none if it needs a migration that the build lacks.</summary>
    /// <param name="type">The type that the build has there.</param>
    /// <param name="position">Where the value is.</param>
    /// <param name="mark">Its mark.</param>
    /// <param name="formers">The source types of the type's migrations.</param>
    public List<TypeShape> SourcesOf(TypeShape type, Position position, int mark, List<TypeShape> formers)
    {
        List<TypeShape> all = [type, .. formers];
        var fitting = forms[type.Name].Where(form => form.HasMark(mark)).Select(form => form.Use).ToList();
        if (fitting.Exists(use => use.Position == position))
            fitting.RemoveAll(use => use.Position != position);
        if (fitting.Count == 0)
            return mark != 0 && all.Find(one => MarkOf(one.Name) == mark) is { } own ? [own] : all;
        var sources = fitting.Where(IsReadable).Select(use => use.Source.Name).ToHashSet();
        // A source type that no version has stored is for values from before the record.
        if (mark == 0)
            sources.UnionWith(formers.Select(one => one.Name).Except(forms[type.Name].Select(SourceOf)));
        return all.FindAll(one => sources.Contains(one.Name));

        static string SourceOf(Form form) => form.Use.Source.Name;
    }

    private static bool IsMigratedOrMarked(TypeShape type) => type.Formers.Count > 0 || type.Mark != 0;

    /// <summary>Those of the latest version come first.</summary>
    private static IEnumerable<Form> FormsOf(ShapeIndex build, IReadOnlyList<ShapeIndex> versions) =>
        from index in Enumerable.Range(0, versions.Count).Reverse()
        from use in ShapeComparison.Of(versions[index], build).Uses
        select new Form(use, index);

    /// <summary>With another mark, a difference shows a migration that was removed, and not an accepted change.
    /// </summary>
    private bool IsReadable(TypeUse use) => use.Written.Mark == MarkOf(use.Source.Name) || !use.IsMisread;

    /// <summary>How one version writes the values at one position.</summary>
    private sealed record Form(TypeUse Use, int Version)
    {
        public bool MayLackMark { get; init; }

        public bool IsEarlier { get; init; }

        public bool HasMark(int mark) => Use.Written.Mark == mark || (mark == 0 && MayLackMark);
    }
}
