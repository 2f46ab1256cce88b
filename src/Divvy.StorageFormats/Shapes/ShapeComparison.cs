namespace Divvy.StorageFormats.Shapes;

/// <summary>Finds how the types of a reader differ from those of a writer, in the places that both have. Types are
/// paired by where they are used, so their names do not matter. <see cref="ChangePolicy"/> decides what follows.
/// </summary>
internal sealed class ShapeComparison
{
    /// <summary>Collections that are nested more deeply contain themselves.</summary>
    private const int MaxNesting = 16;

    private static readonly TypeShape nothing = new() { Name = "nothing" };

    private readonly ShapeIndex writer;
    private readonly ShapeIndex reader;
    private readonly bool usesMigrations;
    private readonly OrderedDictionary<(string, string), TypePair> pairs = [];

    /// <summary>The uses of types that have a migration.</summary>
    private readonly List<(TypeUse Use, Site At)> converted = [];

    private ShapeComparison(ShapeIndex writer, ShapeIndex reader, bool usesMigrations)
    {
        this.writer = writer;
        this.reader = reader;
        this.usesMigrations = usesMigrations;
    }

    /// <summary>The writer's places that the reader has too.</summary>
    public List<(Place Place, TypePair Root)> Places { get; } = [];

    /// <summary>False: version 0.4.0 has recorded the writer.</summary>
    public bool HasRules => writer.HasRules;

    /// <summary>The classes, structs and enums.</summary>
    public IEnumerable<TypePair> Pairs => pairs.Values;

    /// <summary>Every position that both have.</summary>
    public List<TypeUse> Uses { get; } = [];

    public IEnumerable<Difference> Differences =>
        Places.Select(place => place.Root).Concat(Pairs).SelectMany(pair => pair.Differences);

    /// <summary>The differences inside the values that the reader passes through a migration.</summary>
    public List<Difference> Converted =>
        field ??= [.. Pairs.Where(pair => pair.IsConverted).SelectMany(pair => pair.Collect())];

    public static ShapeComparison Of(ShapeIndex writer, ShapeIndex reader, bool usesMigrations = true)
    {
        var comparison = new ShapeComparison(writer, reader, usesMigrations);
        foreach (var (id, written) in writer.Places.OrderBy(place => place.Key, StringComparer.Ordinal))
        {
            if (reader.Places.TryGetValue(id, out var read))
                comparison.Places.Add((written, comparison.ComparePlace(written, read)));
        }
        comparison.ComparePairs();
        comparison.CompareUses();
        comparison.NoteMerged();
        return comparison;
    }

    /// <summary>Whether the reader would copy a member that it lacks without the marks in it.</summary>
    public bool LosesMarks(Difference lost) =>
        lost.Read.HasExtensionData && lost.Written.Find(lost.Member) is { } member
        && writer.Reach([member.Type]).Any(type => type is { Mark: not 0 } or { Formers.Count: > 0, WrittenAs: "" });

    private TypePair ComparePlace(Place written, Place read)
    {
        var root = new TypePair(
            written.Type is "" ? nothing : writer.Written(written.Type), read.Type is "" ? nothing : reader[read.Type]);
        var at = new Site(root, "the type", Owner: null);
        if (written.Format == read.Format && (written.LongKeys & ~read.LongKeys) != 0 && reader.HasRules)
        {
            var keys = at with { Subject = "the type of the keys" };
            keys.AddOfFormat(DifferenceKind.Narrower, nameof(Int64), nameof(Int32));
        }
        if (written.Format != read.Format)
        {
            at = at with { Subject = "the collection" };
            at.AddOfFormat(DifferenceKind.OtherType, written.Format, read.Format);
        }
        else if (written.Type is "" || read.Type is "")
        {
            // A caller can ignore a result. A class without a state stores an empty object if it has items.
            var isHarmless = written.Kind == PlaceKind.Result ? read.Type is "" : root.Read.Kind == TypeKind.Object;
            if (written.Type != read.Type && !isHarmless)
                at.Add(DifferenceKind.OtherType, root.Written, root.Read);
        }
        else if (root.Written.Kind == TypeKind.Parameters && root.Read.Kind == TypeKind.Parameters)
        {
            CompareParameters(root.Written, root.Read, at);
        }
        else if (written.Kind == PlaceKind.Exception)
        {
            CompareMembers(root.Written, root.Read, at with { Subject = root.Read.Text });
        }
        else
        {
            Compare(written.Type, read.Type, at);
            CompareTuples(written.TupleNames, read.TupleNames, at);
        }
        return root;
    }

    /// <summary>Comparing a pair can add further ones.</summary>
    private void ComparePairs()
    {
        for (var index = 0; index < pairs.Count; index++)
        {
            var pair = pairs.GetAt(index).Value;
            var at = new Site(pair, pair.Read.Text, pair.Read);
            if (pair.Read.Kind == TypeKind.Object)
                CompareObject(pair.Written, pair.Read, at);
            else
                CompareEnum(pair.Written, pair.Read, at);
        }
    }

    private void NoteMerged()
    {
        var inSets = Pairs.Where(pair => pair.IsMerged).SelectMany(pair => pair.Collect());
        var gone = inSets.Where(one => one.Kind is DifferenceKind.LostMember or DifferenceKind.RemovedMember);
        foreach (var lost in gone.Distinct().ToList())
        {
            var pair = Pairs.First(one => one.Differences.Contains(lost));
            pair.Differences.Add(lost with { Kind = DifferenceKind.MergedElements });
        }
    }

    /// <summary>Only a position and a mark tell what has written a value with a converter.</summary>
    private void CompareUses()
    {
        var alike = converted.GroupBy(one => (one.Use.Read.Name, one.Use.Position, one.Use.Written.Mark));
        foreach (var same in alike.Where(same => same.DistinctBy(one => one.Use.Source.Name).Count() > 1))
        {
            var sources = same.Select(one => one.Use.Source).DistinctBy(source => source.Name).ToList();
            // Items, arguments and whole values all have one position, so only their JSON tells them apart.
            var areConfused = same.Key.Position == default && writer.HasRules
                && (sources.CountBy(source => source.Kind).Any(kind => kind is (TypeKind.Number or TypeKind.Text, > 1))
                    || (sources.Exists(source => source.IsNullable) && !same.First().Use.Read.IsNeverNull));
            if (!areConfused && !sources.Exists(source => source.Kind == TypeKind.Opaque))
                continue;
            foreach (var (use, at) in same.Where(one => one.Use.Source != one.Use.Read))
                at.Add(DifferenceKind.UnusedMigration, use.Source, use.Read);
        }
    }

    private void Compare(string writtenName, string readName, Site at)
    {
        var written = writer.Written(writtenName);
        var read = reader[readName];
        var value = written.IsNullable ? writer.Written(written.Element) : written;
        var chosen = Choose(value, read, writer[writtenName], at);
        var target = read;
        if (chosen.IsNullable)
        {
            Use(value, read, chosen);
            target = reader[chosen.Element];
            chosen = Choose(value, target, written.IsNullable ? writer[written.Element] : writer[writtenName], at);
        }
        var direct = read.IsNullable ? read.Element : read.Name;
        var isConverted = chosen.Name != direct || chosen.WrittenAs is not "";
        var before = (Differences: at.Pair.Differences.Count, Parts: at.Pair.Parts.Count);
        CompareValues(value, chosen, isConverted ? at with { IsConverted = true } : at);
        var own = Use(value, target, chosen).Pair;
        own.Differences.AddRange(at.Pair.Differences.Skip(before.Differences));
        own.Parts.AddRange(at.Pair.Parts.Skip(before.Parts));
        if (chosen != target && IsSourceOfOthers(value, chosen))
            at.Add(DifferenceKind.OtherSource, value, chosen);
        if (chosen == target && IsSourceOf(value, chosen))
            at.Add(DifferenceKind.DropsMark, value, chosen);
        if (written.IsNullable && !read.IsNullable && value.IsNeverNullByRule && chosen.IsNeverNullByRule)
            at.Add(DifferenceKind.Narrower, written, read);
        var losesNull = !written.IsNeverNull && read.IsNeverNull && value.Kind == chosen.Kind;
        if (losesNull && !(usesMigrations && reader.FormersOf(read).Exists(former => !former.IsNeverNull)))
            at.Add(DifferenceKind.Narrower, written, read);

        TypeUse Use(TypeShape stored, TypeShape type, TypeShape source)
        {
            Uses.Add(new(at.Position, stored, type, source, written.IsNeverNull && writer[writtenName].IsNeverNull));
            if (type.Formers.Count > 0)
                converted.Add((Uses[^1], at));
            return Uses[^1];
        }
    }

    /// <summary>The reader's type, or the source type of the migration that the writer's values get.</summary>
    /// <param name="written">The type as which the values are stored.</param>
    /// <param name="read">The reader's type.</param>
    /// <param name="declared">The writer's type, which has its migrations.</param>
    /// <param name="at">Where they are.</param>
    private TypeShape Choose(TypeShape written, TypeShape read, TypeShape declared, Site at)
    {
        if (!usesMigrations || read.Formers.Count == 0)
            return read;
        var formers = reader.FormersOf(read);
        var alike = formers.FindAll(former => AreAlike(written, former));
        var meant = alike.Find(former => former.Text == written.Text) ?? alike.FirstOrDefault();
        var precedesMigration = declared is { Formers.Count: 0, Mark: 0 } && writer.HasRules;
        if (alike.Count > 1 && meant!.Text != written.Text && precedesMigration)
            at.Add(DifferenceKind.UnusedMigration, alike[1], meant);
        var isUnchanged = AreAlike(written, read);
        if (isUnchanged && meant is null && read.WrittenAs is not "" && precedesMigration)
            at.Add(DifferenceKind.RevertsStored, reader[read.WrittenAs], read);
        if (isUnchanged && meant is not null && precedesMigration)
        {
            at.Add(DifferenceKind.UnusedMigration, meant, read);
            return meant;
        }
        if (isUnchanged)
            return read;
        if (read.Kind == TypeKind.Opaque || written.Kind == TypeKind.Opaque)
            return meant ?? ChooseByName(written, read, formers, isMigrating: declared.Formers.Count > 0);
        var chosen = ShapeFit.Choose(ShapeSample.Of(written, writer), read, reader);
        if (meant is not null && (chosen != read || written.HasDerivedBeyond(read)))
            return meant;
        if (meant is not null)
            at.Add(DifferenceKind.SkipsMigration, meant, read);
        return chosen.Kind == TypeKind.Any && HasRunRawMigration(declared) ? read : chosen;
    }

    /// <summary>Whether the writer would pass a value of the reader's type through a migration.</summary>
    private bool IsSourceOf(TypeShape written, TypeShape read) => usesMigrations
        && written is { Kind: TypeKind.Object, Formers.Count: > 0 } && read is { Kind: TypeKind.Object, WrittenAs: "" }
        && (ShapeFit.Choose(ShapeSample.Of(read, reader), written, writer) != written
            || HasRemovedDerived(written, read))
        && !AreAlike(written, read);

    /// <summary>A sample has only one derived type, so it does not show that a migration has removed another.</summary>
    private bool HasRemovedDerived(TypeShape written, TypeShape read) => read.HasDerivedBeyond(written)
        && writer.FormersOf(written).Exists(former => AreAlike(former, read));

    /// <summary>A migration from plain JSON that the writer has had already was not written for its own values.
    /// </summary>
    private bool HasRunRawMigration(TypeShape declared) => writer.HasRules && declared.WrittenAs is ""
        && declared.Formers.Any(former => writer[former].Kind == TypeKind.Any);

    /// <summary>A source type is usually a renamed copy of the stored one. That cannot hold for a scalar, or for a type
    /// that the writer has stored beside it.</summary>
    private bool IsSourceOfOthers(TypeShape written, TypeShape source)
    {
        if (!writer.HasRules || written.Text == source.Text || written.Kind != source.Kind)
            return false;
        if (written.Kind is TypeKind.Number or TypeKind.Text)
            return true;
        var onlySources = writer.Types.Values.SelectMany(type => type.Formers).ToHashSet();
        return writer.Types.Values.Any(
            other => other.Text == source.Text && !onlySources.Contains(other.Name) && AreAlike(other, source));
    }

    /// <summary>No sample shows what a converter reads or writes.</summary>
    private static TypeShape ChooseByName(TypeShape written, TypeShape read, List<TypeShape> formers, bool isMigrating)
    {
        if (written.Text == read.Text && isMigrating)
            return read;
        return formers.Find(former => former.Text == written.Text)
            ?? formers.Find(former => former.Kind == written.Kind && former.Kind != TypeKind.Opaque)
            ?? formers.Find(former => former.Kind == TypeKind.Any) ?? read;
    }

    private bool AreAlike(TypeShape written, TypeShape read) =>
        ReadsExactly(writer, written, reader, read) && ReadsExactly(reader, read, writer, written);

    private static bool ReadsExactly(ShapeIndex writer, TypeShape written, ShapeIndex reader, TypeShape read)
    {
        var comparison = new ShapeComparison(writer, reader, usesMigrations: false);
        var root = new TypePair(written, read);
        comparison.CompareValues(written, read, new(root, "", null));
        comparison.ComparePairs();
        return root.Collect().Count == 0;
    }

    private void CompareValues(TypeShape written, TypeShape read, Site at)
    {
        // An enum that gains or loses [Flags] has no history, so it has the numbers of its code.
        var isRaw = read.Kind is TypeKind.Any or TypeKind.Opaque or TypeKind.Names
            || (written.IsNumbered && read.IsNumbered && written.Kind != read.Kind);
        if (isRaw && writer.Reach([written.Name]).FirstOrDefault(IsRenumbered) is { } renumbered)
            at.Add(DifferenceKind.RawNumbers, renumbered, read);
        if (read.Kind == TypeKind.Any)
            CompareWithJson(written, read, at);
        if (read.Kind == TypeKind.Any || at.Nesting > MaxNesting)
            return;
        if (ScalarDifference(written, read) is { } kind)
            at.Add(kind, written, read);
        if (written.Kind != read.Kind)
            return;
        if (written.Kind == TypeKind.Opaque)
            CompareOpaque(written, read, at);
        if (written.Kind is TypeKind.Names or TypeKind.Flags or TypeKind.Dictionary)
            CompareForms(written.WrittenBy, read.WrittenBy, written, read, at);
        // A migration decides for itself which elements of a set become equal.
        var isMigratedSet = written is { Kind: TypeKind.List, Form: TypeShape.Set }
            && writer[written.Element].Formers.Count + reader[read.Element].Formers.Count > 0;
        if (written.Kind != TypeKind.Object && !isMigratedSet)
            CompareRules(written.Rules, read.Rules, written, read, at);
        var inside = at with { Nesting = at.Nesting + 1, IsMerged = read.MergesElements };
        if (written.Kind == TypeKind.Dictionary)
            CompareKeys(writer[written.Key], reader[read.Key], inside with { IsOfKey = true });
        if (written.Kind is TypeKind.List or TypeKind.Dictionary)
            Compare(written.Element, read.Element, inside);
        if (written.Kind is not (TypeKind.Object or TypeKind.Enum or TypeKind.Flags or TypeKind.Names))
            return;
        pairs.TryAdd((written.Name, read.Name), new(written, read));
        var pair = pairs[(written.Name, read.Name)];
        pair.IsConverted |= at.IsConverted;
        pair.IsMerged |= at.IsMerged;
        at.Pair.Parts.Add(pair);
    }

    private void CompareKeys(TypeShape written, TypeShape read, Site at)
    {
        var isMigrated = usesMigrations && writer.HasRules && written.Formers.Count == 0
            && reader.FormersOf(read).Exists(former => AreAlike(written, former));
        if (isMigrated)
            at.Add(DifferenceKind.MigratedKey, written, read);
        else
            CompareValues(written, read, at);
    }

    /// <summary>The reader gets the JSON as it is, so no migration runs inside it.</summary>
    private void CompareWithJson(TypeShape written, TypeShape read, Site at)
    {
        CompareRules(written.Rules, read.Rules, written, read, at);
        var inner = writer.Reach(written.Parts.Except(written.Formers)).Where(type => type.Name != written.Name);
        if (writer.HasRules && inner.FirstOrDefault(type => type is { Formers.Count: > 0, WrittenAs: "" }) is { } both)
            at.Add(DifferenceKind.RawMarks, both, read);
    }

    private void CompareOpaque(TypeShape written, TypeShape read, Site at)
    {
        if (written.Text != read.Text)
            at.Add(new(DifferenceKind.OtherType, "", written, read) { IsOfReleasedWriter = !writer.HasRules });
        else
            CompareForms(written.WrittenBy, read.WrittenBy, written, read, at);
    }

    private void CompareForms(string writtenBy, string readBy, TypeShape written, TypeShape read, Site at)
    {
        if (writtenBy != readBy && writer.HasRules && reader.HasRules)
            at.Add(new(DifferenceKind.OtherForm, "", written, read) { Details = (writtenBy, readBy) });
    }

    private void CompareRules(IList<string> known, IList<string> rules, TypeShape written, TypeShape read, Site at)
    {
        foreach (var rule in writer.HasRules && rules.Count > 0 ? rules.Except(known) : [])
            at.Add(new(DifferenceKind.GainedRule, "", written, read) { Details = ("", rule) });
    }

    private bool IsRenumbered(TypeShape written) => written.IsNumbered
        && written.Members.Concat(reader.Types.GetValueOrDefault(written.Name)?.Members ?? [])
            .Any(member => member.HasStoredNumber);

    private static void CompareTuples(string writtenNames, string readNames, Site at)
    {
        if (writtenNames == readNames)
            return;
        var written = writtenNames.Split(',');
        var read = readNames.Split(',');
        at.Pair.OtherElements.AddRange(
            from one in read.Index()
            where one.Item is not "" && !written.Contains(one.Item)
            select (at.Subject, one.Item, written.ElementAtOrDefault(one.Index)));
        var moved = written
            .Where((name, index) => name is not "" && read.Contains(name) && read.ElementAtOrDefault(index) != name);
        if (moved.FirstOrDefault() is { } element)
            at.Add(DifferenceKind.MovedElement, new() { Name = writtenNames }, new() { Name = readNames }, element);
    }

    private void CompareMember(MemberShape written, MemberShape read, Site at)
    {
        Compare(written.Type, read.Type, at);
        CompareTuples(written.TupleNames, read.TupleNames, at);
        var types = (Written: writer[written.Type], Read: reader[read.Type]);
        if (KindIn(writer, types.Written) == KindIn(reader, types.Read))
            CompareForms(written.WrittenBy, read.WrittenBy, types.Written, types.Read, at);
        CompareRules(written.Rules, read.Rules, types.Written, types.Read, at);

        static TypeKind KindIn(ShapeIndex shapes, TypeShape type) =>
            type.IsNullable ? shapes[type.Element].Kind : type.Kind;
    }

    /// <summary>What differs between two types, apart from their members and elements.</summary>
    private static DifferenceKind? ScalarDifference(TypeShape written, TypeShape read)
    {
        if (written.Kind != read.Kind)
            return DifferenceKind.OtherType;
        if (written.Form == read.Form)
            return null;
        return (written.Kind, written.Form, read.Form) switch
        {
            (TypeKind.Number, var from, var to) when NumberRanges.Includes(to, from) => null,
            (TypeKind.Number, var from, var to) when NumberRanges.Includes(from, to) => DifferenceKind.Narrower,
            (TypeKind.Enum or TypeKind.Flags, var from, var to) when NumberRanges.Includes(to, from) => null,
            (TypeKind.Text, not "Byte[]", "String") or (TypeKind.List, TypeShape.Set, "") => null,
            (TypeKind.List, "", TypeShape.Set) => DifferenceKind.Narrower,
            (TypeKind.Object, TypeShape.Abstract, _) or (TypeKind.Names or TypeKind.Opaque, _, _) => null,
            _ => DifferenceKind.OtherType,
        };
    }

    private void CompareObject(TypeShape written, TypeShape read, Site at)
    {
        if (written.Form is not TypeShape.Abstract)
            CompareMembers(written, read, at);
        CompareRules(written.Rules, read.Rules, written, read, at);
        CompareForms(written.WrittenBy, read.WrittenBy, written, read, at);
        // Its values have no discriminator, so they would be read as the base type.
        var becomesBase = writer.HasRules && read.Derived.Any(derived => TakesOver(derived, written, read));
        if (becomesBase || (written.Derived.Count > 0 && written.Discriminator != read.Discriminator))
            at.Add(DifferenceKind.OtherType, written, read);
        foreach (var derived in written.Derived)
        {
            var name = writer[derived.Type].Text;
            if (read.FindDerived(derived.Name) is not { } same)
            {
                at.Add(DifferenceKind.LostDerived, written, read, derived.Name);
                continue;
            }
            if (reader[same.Type].Text != name && read.Derived.Any(other => reader[other.Type].Text == name))
                at.Add(DifferenceKind.MovedDerived, writer[derived.Type], reader[same.Type], derived.Name);
            CompareForms(derived.WrittenBy, same.WrittenBy, written, read, at);
            Compare(derived.Type, same.Type, at with { Position = new(read.Name, derived.Name) });
        }
    }

    /// <summary>Whether a new derived type has the name of the written type, or a member that the base has lost.
    /// </summary>
    private bool TakesOver(MemberShape derived, TypeShape written, TypeShape read)
    {
        if (written.FindDerived(derived.Name) is not null || written.Form is TypeShape.Abstract)
            return false;
        var type = reader[derived.Type];
        return (written.Text != read.Text && type.Text == written.Text)
            || written.Data.Any(member => read.Find(member.Name) is null && type.Find(member.Name) is not null);
    }

    private void CompareMembers(TypeShape written, TypeShape read, Site at)
    {
        HashSet<string> found = [];
        foreach (var member in written.Members)
        {
            if (read.Find(member.Name) is not { IsComputed: false } same)
            {
                var loss = read.HasRemoved(member.Name) ? DifferenceKind.RemovedMember : DifferenceKind.LostMember;
                if (!member.IsComputed)
                    at.Add(loss, written, read, member.Name);
                continue;
            }
            found.Add(same.Name);
            if (member.Equals(same) && IsUnchangedScalar(member.Type, same.Type))
                continue;
            // The members of an exception are serialized one by one.
            var position = at.Owner is null ? default : new Position(read.Name, same.Name);
            var inner = at with { Subject = $"{at.Subject}.{same.Name}", Position = position };
            CompareMember(member, same, inner);
            if (!member.IsComputed && HasSwappedType(member, written, read))
                inner.Add(DifferenceKind.OtherType, writer[member.Type], reader[same.Type]);
            if (member.IsOmissible && ZeroOf(writer[member.Type]) != ZeroOf(reader[same.Type]))
                at.Add(DifferenceKind.OtherZero, written, read, member.Name);
        }
        foreach (var member in read.Data.Where(member => !found.Contains(member.Name)))
        {
            var kind = member.IsRequired ? DifferenceKind.GainedRequired : DifferenceKind.GainedMember;
            at.Add(kind, written, read, member.Name);
        }
    }

    /// <summary>Two members that exchange their classes, as in <c>OneOf&lt;B, A&gt;</c>, have not renamed them.
    /// </summary>
    private bool HasSwappedType(MemberShape member, TypeShape written, TypeShape read)
    {
        var (before, now) = TypesOf(member);
        return writer.HasRules && before.Text != now.Text && now is { Kind: TypeKind.Object, Formers.Count: 0 }
            && written.Data.Select(TypesOf).Any(one => one.Before.Text == now.Text && one.Now.Text == before.Text);

        (TypeShape Before, TypeShape Now) TypesOf(MemberShape one) =>
            (writer[one.Type], read.Find(one.Name) is { IsComputed: false } same ? reader[same.Type] : nothing);
    }

    /// <summary>That holds for most members, in each of many versions.</summary>
    private bool IsUnchangedScalar(string written, string read) =>
        reader[read] is { Kind: TypeKind.Boolean or TypeKind.Number or TypeKind.Text, Formers.Count: 0 } scalar
        && scalar.Equals(writer[written]);

    private static string? ZeroOf(TypeShape type) => type.Kind is TypeKind.Enum or TypeKind.Names
        ? type.Members.FirstOrDefault(member => member.Number == 0)?.Name
        : null;

    private void CompareParameters(TypeShape written, TypeShape read, Site at)
    {
        foreach (var (before, now) in written.Members.Zip(read.Members))
        {
            if (before.Name != now.Name && (read.Find(before.Name) ?? written.Find(now.Name)) is { } moved)
                at.Add(DifferenceKind.MovedParameter, written, read, moved.Name);
            else
                CompareMember(before, now, at with { Subject = $"the parameter '{now.Name}'" });
            var added = read.Members.Skip(written.Members.Count);
            if (read.Find(before.Name) is null && added.Any(one => one.Type == now.Type))
                at.Add(DifferenceKind.UnclearParameter, written, read, before.Name);
        }
        foreach (var lost in written.Members.Skip(read.Members.Count))
            at.Add(DifferenceKind.LostParameter, written, read, lost.Name);
        foreach (var gained in read.Members.Skip(written.Members.Count).Where(one => one.IsRequired))
            at.Add(DifferenceKind.GainedRequired, written, read, gained.Name);
    }

    private void CompareEnum(TypeShape written, TypeShape read, Site at)
    {
        if (writer.HasRules && EnumNumbers.FindMovedBit(written, read) is { } moved)
            at.Add(DifferenceKind.MovedBit, written, read, moved);
        foreach (var member in written.Members)
        {
            var aliases = written.Members.Where(other => other.Stored == member.Stored);
            if (read.Find(member.Name) is { } same)
            {
                if (read.IsNumbered && same.Stored != member.Stored && !written.IsAlias(member))
                    at.Add(DifferenceKind.OtherNumber, written, read, member.Name);
                var named = at with { Subject = $"{at.Subject}.{same.Name}" };
                CompareRules(member.Rules, same.Rules, written, read, named);
                if (!same.Reads(member.Spelling))
                    CompareForms(member.Spelling, same.Spelling, written, read, named);
            }
            else if (!read.IsNumbered)
            {
                if (!read.Members.Any(one => (one.IsExact || member.IsExact) && one.Reads(member.Spelling)))
                    at.Add(DifferenceKind.LostName, written, read, member.Name);
            }
            else if (!read.HasRemoved(member.Name) && aliases.All(alias => read.Find(alias.Name) is null))
            {
                at.Add(DifferenceKind.LostNumber, written, read, member.Name);
            }
        }
    }

    /// <summary>Where the comparison is, and which pair gets the differences that it finds there.</summary>
    private sealed record Site(TypePair Pair, string Subject, TypeShape? Owner, int Nesting = 0)
    {
        /// <inheritdoc cref="TypePair.IsConverted"/>
        public bool IsConverted { get; init; }

        /// <inheritdoc cref="TypePair.IsMerged"/>
        public bool IsMerged { get; init; }

        public Position Position { get; init; }

        /// <inheritdoc cref="Difference.IsOfKey"/>
        public bool IsOfKey { get; init; }

        public void Add(DifferenceKind kind, TypeShape written, TypeShape read, string member = "") =>
            Add(new(kind, Subject, written, read, member));

        public void AddOfFormat(DifferenceKind kind, string written, string read) =>
            Add(new(kind, Subject, new() { Name = written }, new() { Name = read }) { IsOfFormat = true });

        public void Add(Difference difference) =>
            Pair.Differences.Add(difference with { Subject = Subject, Owner = Owner, IsOfKey = IsOfKey });
    }
}
