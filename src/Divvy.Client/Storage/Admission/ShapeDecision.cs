using Divvy.Rpc;
using Divvy.StorageFormats.Shapes;

namespace Divvy.Client.Storage;

/// <summary>What an instance does about the record that it has read.</summary>
/// <param name="Packed">What must be stored. It is the array that was read if nothing needs to be written.</param>
/// <param name="Record">The record to use; null: the instance needs none, or is rejected.</param>
/// <param name="Rejection">Why it must serve no shard, with a line for each cause.</param>
internal sealed record ShapeDecision(byte[] Packed, ShapeRecord? Record = null, string? Rejection = null)
{
    /// <summary>Whether the end of another session can change the decision.</summary>
    public bool DependsOnSessions => Rejection is not null || (Record is { } record && IsRollingOut(record));

    /// <summary>As much of the rejection as the servers keep; empty: there is none.</summary>
    public string Report => Rejection is { Length: > ValueMethods.MaxRejectionLength }
        ? $"{Rejection[..(ValueMethods.MaxRejectionLength - 3)]}..."
        : Rejection ?? "";

    public static ShapeDecision Of(ShapeReading seen, NamespaceShapes shapes, long session, string instance)
    {
        try
        {
            if (seen.Packed is [] && shapes.Build.Places.Count == 0)
                return new(seen.Packed);
            var stored = ShapeRecord.Unpack(seen.Packed);
            var verdict = ShapeAdmission.Decide(stored, seen.Inform(shapes.ApplicantOf(session, instance), stored));
            if (verdict.Changes.Count > 0)
                return Rejected(string.Join('\n', ShapeChange.Describe(verdict.Changes)));
            var record = seen.NoteVersion4(seen.NoteOlderRelease(verdict.Record), stored);
            var packed = ReferenceEquals(record, stored) ? seen.Packed : record.Pack();
            if (packed.Length <= ShapeRecord.MaxPackedBytes)
                return new(packed, record);
            return Rejected(
                $"With this build, the record of the stored shapes would exceed {ShapeRecord.MaxPackedBytes / 1024}"
                    + " KiB. Host some classes in another namespace.");
        }
        catch (InvalidDataException damage)
        {
            return Rejected($"{damage.Message} Restore it from a backup.");
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // Describing the build runs the application's serializer, which can throw anything.
            return Rejected(failure.SafeMessage());
        }

        ShapeDecision Rejected(string cause) => new(seen.Packed, Rejection: cause);
    }

    /// <summary>Describes the build, and compiles the code of a first start and of a restart. It never throws.
    /// </summary>
    public static void WarmUp(NamespaceShapes shapes)
    {
        var first = Of(new([], Sessions: []), shapes, session: 1, "");
        Of(new(first.Packed, Sessions: []), shapes, session: 2, "");
    }

    private static bool IsRollingOut(ShapeRecord record) =>
        record.Running.Count() > 1
        || record.Sessions.Any(one => !one.WritesMarks)
        || record.Running.Any(version => record.Versions[version].RestrictedTo.Count > 0);
}
