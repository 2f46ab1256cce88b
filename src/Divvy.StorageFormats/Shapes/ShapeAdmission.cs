namespace Divvy.StorageFormats.Shapes;

/// <summary>Decides whether a build may serve a namespace, and what is recorded if it may (E29 in
/// docs/design/shapes.md).</summary>
/// <remarks><para>A build must read what every recorded version has stored, and every running version must read what
/// the build writes. A build that is already recorded keeps its position, so a restart or a rollback is not taken for
/// the removal of what later versions have added.</para>
/// <para>The caller reads the record, lists the sessions, and then writes the verdict's record unless the stored one
/// has changed. Each admission adds its session, so of two instances that start together, one sees the other.</para>
/// </remarks>
internal sealed class ShapeAdmission
{
    private readonly ShapeRecord record;
    private readonly ShapeApplicant applicant;
    private readonly ShapeRecord next;
    private readonly HashSet<int> running;
    private readonly int own;

    /// <summary>The index of the version under which 0.4.0 has recorded a new build's code, or else its own. Against
    /// the versions after that, the build is a rollback.</summary>
    private readonly int rank;

    private List<ShapeIndex> versions = [];

    private ShapeAdmission(ShapeRecord record, ShapeApplicant applicant, int own)
    {
        this.record = record;
        this.applicant = applicant;
        this.own = own;
        rank = IsNew ? PositionOf(record, ShapeRecord.ReleasedFingerprintOf(applicant.Build)) : own;
        // Once this release has described that code, another description is a change.
        if (rank < own && (record.Versions[rank].HasRules || record.Versions.Any(one => one.Upgrades == rank + 1)))
            rank = own;
        next = record.Clone();
        next.Sessions.Clear();
        next.Sessions.AddRange(record.Sessions.Where(
            one => one.Session == applicant.Session || applicant.LiveSessions.Contains(one.Session)));
        running = [.. next.Running];
        if (applicant.HasOlderInstances)
            running.Add(0);
    }

    private bool IsNew => own == record.Versions.Count;

    private int LastRun => record.Running.LastOrDefault(defaultValue: record.Versions.Count - 1);

    /// <summary>For a session that is admitted already, it only notes which others have ended.</summary>
    /// <exception cref="InvalidOperationException">An enum has no number left for a new member.</exception>
    public static ShapeVerdict Decide(ShapeRecord record, ShapeApplicant applicant)
    {
        var fingerprint = ShapeRecord.FingerprintOf(applicant.Build);
        return new ShapeAdmission(record, applicant, PositionOf(record, fingerprint)).Run(fingerprint);
    }

    /// <summary>The index of a build's version, or the number of versions if it is not recorded.</summary>
    public static int PositionOf(ShapeRecord record, string fingerprint) =>
        record.Versions.TakeWhile(version => version.Fingerprint != fingerprint).Count();

    private ShapeVerdict Run(string fingerprint)
    {
        NoteUnmarked(record.Sessions);
        if (!next.Sessions.Any(one => one.Session == applicant.Session && one.Version == own))
        {
            if (IsNew)
                Append(fingerprint);
            next.Versions[own].HasRules = true;
            NoteUnmarked(next.Sessions);
            if (next.Versions.Count > 1 && FindChanges() is [_, ..] changes)
                return new(changes, record);
            next.Sessions.Add(new AdmittedSession
            {
                Session = applicant.Session,
                Instance = applicant.Instance,
                Version = own,
                WritesMarks = true,
            });
        }
        var restrictions = next.Versions[own].RestrictedTo;
        foreach (var ended in restrictions.Except(running).ToList())
            restrictions.Remove(ended);
        if (!next.Versions.Equals(record.Versions) || !next.Running.SequenceEqual(record.Running))
            next.Revision++;
        return new([], next.Equals(record) ? record : next);
    }

    /// <summary>An earlier release can have copied the members of any version that was recorded while it ran.</summary>
    private void NoteUnmarked(IEnumerable<AdmittedSession> sessions)
    {
        if (sessions.All(one => one.WritesMarks) && !applicant.HasOlderInstances)
            return;
        foreach (var version in next.Versions.SkipWhile(one => one.Changes.Types_.All(type => type.Mark == 0)))
            version.HasUnmarkedValues = true;
    }

    private void Append(string fingerprint)
    {
        var set = applicant.Build.Clone();
        if (own == 0)
        {
            StoredForms.Assign(set, []);
            NoteDefaults(ShapeIndex.Of(set), []);
            next.Append(fingerprint, set, last: null);
            return;
        }
        var earlier = record.Unfold();
        var build = ShapeIndex.Of(applicant.Build);
        var histories = TypeHistory.Of(build, earlier, own);
        for (var index = 0; index < set.Types_.Count; index++)
        {
            var type = set.Types_[index];
            var history = histories.GetValueOrDefault(type.Name);
            if (type.IsNumbered)
                set.Types_[index] = EnumNumbers.Assign(type, history ?? TypeHistory.ByName(type, earlier));
        }
        NoteDefaults(ShapeIndex.Of(set), histories);
        StoredForms.Assign(set, earlier);
        next.Append(fingerprint, set, earlier[^1]);
        next.Versions[own].Upgrades = rank < own ? (uint)rank + 1 : 0;
        next.Versions[own].RolledBack = (uint)(own - 1 - LastRun);
        if (set.Types_.All(type => type.Formers.Count == 0))
            return;
        foreach (var (version, shapes) in next.Versions.Zip(earlier))
        {
            var migrated = ChangePolicy.FindMigratedMembers(shapes, build).Except(version.MigratedMembers);
            version.MigratedMembers.AddRange([.. migrated]);
        }
    }

    /// <summary>Records the defaults of enums and of members that an earlier version lacks, as stored.</summary>
    private void NoteDefaults(ShapeIndex shapes, Dictionary<string, TypeHistory> histories)
    {
        foreach (var owner in shapes.Types.Values.Where(type => type.Kind == TypeKind.Object))
        {
            var history = histories.GetValueOrDefault(owner.Name);
            foreach (var member in owner.Data.Where(one => shapes.HasEnum(one) || history?.Explains(one.Name) == true))
            {
                var json = applicant.FindDefault?.Invoke(owner, member);
                member.DefaultJson = json is null ? "" : StoredDefaults.Of(json, shapes[member.Type], shapes);
            }
        }
    }

    private List<ShapeChange> FindChanges()
    {
        versions = next.Unfold();
        List<ShapeChange> changes = [];
        foreach (var other in Enumerable.Range(0, versions.Count).Reverse().Where(index => index != own))
        {
            var accepted = FindAccepted(since: Math.Min(other, rank));
            var found = CompareWith(other).Where(change => !accepted.Contains(change.Id));
            changes.AddRange(found.Where(change => !change.Place.IsTransient || running.Contains(other))
                .Select(change => change with { IsOfRollout = change.IsOfRollout || change.Place.IsTransient }));
            if (rank == record.Versions.Count && IsPredecessor(other))
                changes.AddRange(ChangePolicy.Missing(versions[other], applicant.Build, WasStored));
        }
        if (LastRun != own && rank == own)
        {
            var accepted = FindAccepted(since: Math.Min(LastRun, own));
            changes.AddRange(CompareWithLastRun(LastRun).Where(change => !accepted.Contains(change.Id)));
        }
        // What a rollout needs depends on how the lasting changes are fixed.
        if (changes.Exists(change => !change.IsOfRollout))
            changes.RemoveAll(change => change.IsOfRollout);
        return [.. changes.DistinctBy(change => (change.Id, change.Place.Id))];
    }

    /// <summary>The changes that later versions have accepted. A new build inherits none from a version that was rolled
    /// back, because its acceptance may have been the mistake.</summary>
    private HashSet<string> FindAccepted(int since)
    {
        HashSet<string> accepted = [];
        for (long index = next.Versions.Count - 1; index > since; index--)
        {
            var version = next.Versions[(int)index];
            accepted.UnionWith(version.Changes.Accepted);
            if (IsNew)
                index -= version.RolledBack;
        }
        return accepted;
    }

    private List<ShapeChange> CompareWith(int other)
    {
        var (older, newer) = other > rank ? (own, other) : (other, own);
        var isRecorded = rank < record.Versions.Count;
        List<ShapeChange> changes = [];
        if (!isRecorded || running.Contains(other))
        {
            var comparison = ShapeComparison.Of(versions[older], versions[newer]);
            var forward = ChangePolicy.Forward(comparison, next.Versions[older], place => Follows(older, newer, place));
            forward = forward.Concat(ChangePolicy.Unmigrated(comparison, next.Versions[older]));
            // What is stored was checked when the newer version was recorded.
            var open = forward.Where(change => !isRecorded || change.Place.IsTransient);
            changes.AddRange(own == older ? open.Select(ChangeTexts.BesideNewer) : open);
        }
        if (own == older || running.Contains(other))
        {
            var comparison = ShapeComparison.Of(versions[newer], versions[older]);
            var restrictions = next.Versions[newer].RestrictedTo;
            if (IsNew && own == newer && comparison.Differences.Any(difference => difference.IsOfRange))
                restrictions.Add(older);
            // The older version keeps the members that a migration has added, and those then show the form.
            if (comparison.Differences.Any(difference => difference.Kind == DifferenceKind.DropsMark))
                next.Versions[newer].HasUnmarkedValues = true;
            var isRestricted = restrictions.Contains(own == older ? rank : older);
            changes.AddRange(ChangePolicy.Backward(comparison, next.Versions[older], isRestricted, own == older));
            changes.AddRange(ChangePolicy.Moved(versions[newer], versions[older], own == older));
        }
        return changes;
    }

    private IEnumerable<ShapeChange> CompareWithLastRun(int last)
    {
        if (!IsNew)
        {
            var skips = !record.Running.Contains(own) && next.LineageOf(last).Skip(2).Contains(own);
            return skips ? ChangePolicy.Skipping(ShapeComparison.Of(versions[last], versions[own])) : [];
        }
        var earlier = next.LineageOf(last).Skip(1).Select(index => versions[index]);
        var unclear = ReusedNames.Find(versions[own], versions[last], earlier)
            .Concat(ReusedNames.FindPositions(versions[own], versions[last], versions))
            .Concat(ReusedNames.FindElements(versions[own], versions[last], versions))
            .Concat(UnclearAdditions.Find(versions[last], versions[own]));
        return applicant.CheckDefault is { } check
            ? unclear.Concat(ChangePolicy.WrongDefaults(ShapeComparison.Of(versions[last], versions[own]), check))
            : unclear;
    }

    /// <summary>After a rollback, the version that has run last is not the one that was recorded last.</summary>
    private bool IsPredecessor(int version) => version == own - 1 || record.Running.Contains(version);

    private bool Follows(int older, int newer, Place place)
    {
        var between = versions.Take(newer).Skip(older + 1);
        return (IsNew && IsPredecessor(older)) || !between.Any(version => version.Places.ContainsKey(place.Id));
    }

    private bool WasStored(Place place) =>
        versions.Exists(version => version.Places.GetValueOrDefault(place.Id) is { IsTransient: false });
}
