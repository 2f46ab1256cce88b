using Google.Protobuf;

namespace Divvy.StorageFormats.Shapes;

/// <summary>Decides under which record the values of an export and those of its target can live together.</summary>
/// <remarks>A record covers another if it has all its versions, with the same numbers for their enums and marks. The
/// target keeps its record if that covers the export's. Otherwise it takes the export's, to which the running build is
/// admitted like a new one. If the result does not cover the target's record, the target must have no values.</remarks>
internal static class ShapeImport
{
    private const long NoSession = -1;

    /// <summary>A record as an export has it. It still shows which versions ran last, but names no session.</summary>
    public static ShapeRecord Detach(ShapeRecord record)
    {
        var detached = record.Clone();
        detached.Sessions.Clear();
        detached.OlderReleaseUntilMs = 0;
        detached.EventFloor = 0;
        var writesMarks = record.Sessions.All(one => one.WritesMarks);
        foreach (var version in record.Running)
        {
            detached.Sessions.Add(
                new AdmittedSession { Session = NoSession, Version = version, WritesMarks = writesMarks });
        }
        return detached;
    }

    /// <summary>Gives a record the floor of events that the target or the import has.</summary>
    /// <returns>The same record if it needs no change.</returns>
    public static ShapeRecord KeepEventFloor(ShapeRecord record, ShapeRecord target, ShapeRecord exported)
    {
        var floor = Math.Max(target.EventFloor, exported.EventFloor);
        return record.EventFloor == floor ? record : new(record) { EventFloor = floor };
    }

    /// <summary>A type whose values only the record explains, because it has a mark, or is an enum that is stored with
    /// other numbers than its code has. Null: there is none.</summary>
    public static TypeShape? FindRenumbered(ShapeRecord record) => record.Versions
        .SelectMany(version => version.Changes.Types_)
        .FirstOrDefault(type => type.Mark != 0 || type.Members.Any(member => member.HasStoredNumber));

    /// <summary>False: the value has none of the application's types, like those that a namespace with jobs,
    /// projections or sources stores when it starts.</summary>
    public static bool MayHaveShape(string name, byte[] bytes)
    {
        try
        {
            return ValueNames.Parse(name)?.Kind switch
            {
                ValueKind.Fill or ValueKind.Source or ValueKind.Idle or ValueKind.Last => false,
                ValueKind.Timer =>
                    StoredTimer.Parser.ParseFrom(bytes) is not { IsJob: true, Message.Invocation.Arguments: [] },
                _ => true,
            };
        }
        catch (InvalidProtocolBufferException)
        {
            return true;
        }
    }

    /// <summary>Whether both records have a version, and store its enums with the same numbers.</summary>
    public static bool AgreeOn(ShapeRecord one, ShapeRecord other, string fingerprint) =>
        Covers(one, NumbersOf(other).Where(version => version.Fingerprint == fingerprint));

    /// <param name="target">The record of the namespace.</param>
    /// <param name="exported">The record of the export.</param>
    /// <param name="instance">An instance that serves the namespace.</param>
    /// <exception cref="InvalidOperationException">An enum has no number left for a new member.</exception>
    public static ImportVerdict Decide(ShapeRecord target, ShapeRecord exported, ShapeApplicant instance)
    {
        if (FindUnmigrated(target, exported, instance.Build) is { } type)
            return new(target, $"The export is older than a migration of {type.Text}. Restore that migration first.");
        var isCovered = Covers(target, NumbersOf(exported));
        var joint = Detach(isCovered ? target : exported);
        LiftRestrictions(joint, isCovered ? exported : target);
        if (joint.Versions.Equals(target.Versions))
            return new(target);
        var running = target.Sessions.Where(one => instance.LiveSessions.Contains(one.Session)).ToList();
        if (instance.HasOlderInstances || running.DistinctBy(one => one.Version).Count() > 1)
            return new(target, "The export has other shapes, and several versions are running. Finish the rollout.");
        var (changes, next) = ShapeAdmission.Decide(joint, instance);
        if (changes.Count > 0)
        {
            var causes = string.Join(' ', ShapeChange.Describe(changes));
            return new(target, $"The running build does not fit the exported values. {causes}");
        }
        var version = next.Sessions[0].Version;
        foreach (var other in running.Where(one => one.Session != instance.Session))
            next.Sessions.Add(new AdmittedSession(other) { Version = version });
        next.Revision = Math.Max(next.Revision, target.Revision + 1);
        return new(next) { NeedsEmptyTarget = !Covers(next, NumbersOf(target)) };
    }

    /// <summary>A type whose migration the build has removed, although the export was written before it. The build has
    /// accepted that for the values of the target alone.</summary>
    private static TypeShape? FindUnmigrated(ShapeRecord target, ShapeRecord exported, ShapeSet build)
    {
        var own = ShapeAdmission.PositionOf(target, ShapeRecord.FingerprintOf(build));
        if (own == target.Versions.Count || exported.Versions.Count == 0)
            return null;
        var last = exported.Running.LastOrDefault(defaultValue: exported.Versions.Count - 1);
        return ShapeComparison.Of(exported.Unfold()[last], target.Unfold()[own]).Uses
            .Find(use => use is { Written.Mark: 0, Source: { Mark: not 0, Formers.Count: 0 }, IsMisread: true })?.Read;
    }

    private static bool Covers(ShapeRecord record, IEnumerable<(string Fingerprint, string Numbers)> versions) =>
        NumbersOf(record).ToHashSet().IsSupersetOf(versions);

    private static IEnumerable<(string Fingerprint, string Numbers)> NumbersOf(ShapeRecord record)
    {
        foreach (var (version, shapes) in record.Versions.Zip(record.Unfold()))
        {
            var numbers = from type in shapes.Reach(shapes.Places.Values.Select(place => place.Type))
                          from member in type.Members
                          where member.HasStoredNumber
                          select FormattableString.Invariant($"{type.Name}.{member.Name}={member.Stored}");
            var marks = from type in shapes.Reach(shapes.Places.Values.Select(place => place.Type))
                        where type.Mark != 0
                        select FormattableString.Invariant($"{type.Name}={type.Mark}");
            yield return (version.Fingerprint, string.Join(' ', numbers.Concat(marks).Order(StringComparer.Ordinal)));
        }
    }

    /// <summary>A version's values are in the range of an older one only if they are so on both sides.</summary>
    private static void LiftRestrictions(ShapeRecord record, ShapeRecord other)
    {
        foreach (var version in record.Versions)
        {
            if (other.Versions.FirstOrDefault(one => one.Fingerprint == version.Fingerprint) is not { } same)
                continue;
            version.HasUnmarkedValues |= same.HasUnmarkedValues;
            var kept = same.RestrictedTo.Select(older => other.Versions[older].Fingerprint).ToList();
            var lifted = version.RestrictedTo.Where(older => !kept.Contains(record.Versions[older].Fingerprint));
            foreach (var older in lifted.ToList())
                version.RestrictedTo.Remove(older);
        }
    }
}
