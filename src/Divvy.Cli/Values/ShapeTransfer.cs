using Divvy.Cli.Admin;
using Divvy.Commands.Output;
using Divvy.Coordination.Admin;
using Divvy.StorageFormats.Shapes;

namespace Divvy.Cli.Values;

/// <summary>Makes sure, before an import, that the namespace reads the file's values by the shapes with which they were
/// written (docs/design/shapes.md).</summary>
internal sealed class ShapeTransfer(AdminCall call, TransferRun run)
{
    private readonly ValueClient client = new(call);

    /// <exception cref="CommandException">The record is damaged.</exception>
    public static ShapeRecord Unpack(byte[] packed)
    {
        try
        {
            return ShapeRecord.Unpack(packed);
        }
        catch (InvalidDataException damage)
        {
            throw new CommandException(ExitCode.Failed, $"{damage.Message} Restore it from a backup", damage);
        }
    }

    /// <param name="exported">The file's record; null: it has none.</param>
    /// <param name="isAsStored">A file without a record has the numbers that the namespace stores.</param>
    /// <param name="cancel">Cancels it.</param>
    /// <exception cref="CommandException">Values could be misread.</exception>
    public async Task PrepareAsync(ShapeRecord? exported, bool isAsStored, CancellationToken cancel)
    {
        var target = await run.RetryAsync(() => client.GetShapesAsync(cancel), cancel);
        if (exported is null)
        {
            if (!isAsStored && ShapeImport.FindRenumbered(Unpack(target?.Record ?? [])) is { } type)
                throw Unexplained(type);
        }
        else if (target is null or { Sessions: [], OlderSessions: [_, ..] })
        {
            throw Rejected(
                $"the file has a record of shapes, which the servers or instances of {call.Namespace} are too old to"
                    + $" keep. Upgrade them{OtherRemedy(exported)}");
        }
        else if (!await TryImportAsync(exported, isEmpty: false, cancel))
        {
            await ReplaceAsync(exported, cancel);
        }
    }

    /// <summary>Has all entities number their next events above those of any earlier cluster, if the file becomes the
    /// whole namespace. An entity that the file lacks would otherwise begin at 1 again, and a subscriber that resumes
    /// with an earlier number would skip events.</summary>
    public async Task RaiseEventsAsync(bool replacesAll, CancellationToken cancel)
    {
        var target = await run.RetryAsync(() => client.GetShapesAsync(cancel), cancel);
        if (target is not { Sessions: [_, ..] } || (!replacesAll && await FindValueAsync(cancel) is not null))
            return;
        var record = ShapeImport.Detach(Unpack(target.Record));
        record.EventFloor = (DateTimeOffset.UtcNow - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
        await TryImportAsync(record, isEmpty: false, cancel);
    }

    private static string OtherRemedy(ShapeRecord exported) => ShapeImport.FindRenumbered(exported) is null
        ? ", or remove the line with the field \"shapes\" to import the values unchecked"
        : "";

    private static CommandException Rejected(string cause) => new(ExitCode.Failed, $"{cause}. Nothing was imported");

    private CommandException Unexplained(TypeShape type)
    {
        if (type.Mark != 0)
        {
            return Rejected(
                $"the file has no record of shapes, so it is unclear which of its values of {type.Text} need the"
                    + " migration. If the file is an earlier export of this namespace, add --as-stored");
        }
        var member = type.Members.First(one => one.HasStoredNumber);
        return Rejected(
            $"the file has no record of shapes, so the numbers of its enums are ambiguous: {call.Namespace} stores"
                + $" {type.Text}.{member.Name} as {member.Stored}, but a version of the code has {member.Number}. If"
                + " the file has the stored numbers, as an earlier export of this namespace does, add --as-stored");
    }

    private async Task ReplaceAsync(ShapeRecord exported, CancellationToken cancel)
    {
        // The first look spares a namespace that is in use the pause.
        await RequireEmptyAsync(cancel);
        await using var pause = await ExportPause.BeginAsync(call, TimeProvider.System, import: null, cancel);
        await RequireEmptyAsync(cancel);
        await pause.RenewAsync(cancel);
        await TryImportAsync(exported, isEmpty: true, cancel);
        // It fails if the pause has lapsed.
        await pause.RenewAsync(cancel);
    }

    private async Task<bool> TryImportAsync(ShapeRecord exported, bool isEmpty, CancellationToken cancel)
    {
        try
        {
            var result = await run.RetryAsync(
                () => client.ImportShapesAsync(new(exported.Pack(), isEmpty), cancel), cancel);
            return !result.NeedsEmptyNamespace;
        }
        catch (CommandException failure) when (failure.Code == ExitCode.Failed)
        {
            throw Rejected(failure.Message.TrimEnd('.'));
        }
    }

    private async Task RequireEmptyAsync(CancellationToken cancel)
    {
        if (await FindValueAsync(cancel) is not { } found)
            return;
        throw Rejected(
            $"{call.Namespace} already has values, such as those of key '{found.Key}'. Other versions have written"
                + " them than those of the file, or with other numbers for an enum, so one of the two could be"
                + " misread. Import into a namespace without values");
    }

    /// <summary>A stored value of the application; null: the namespace has none.</summary>
    private async Task<ValueView?> FindValueAsync(CancellationToken cancel)
    {
        string? from = null;
        do
        {
            var page = await run.RetryAsync(() => client.ExportAsync(from, cancel), cancel);
            if (page.Values.FirstOrDefault(value => ShapeImport.MayHaveShape(value.Name, value.Bytes)) is { } found)
                return found;
            from = page.Next;
        }
        while (from is not null);
        return null;
    }
}
