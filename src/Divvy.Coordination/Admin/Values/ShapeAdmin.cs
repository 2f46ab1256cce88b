using Divvy.Client.Etcd;
using Divvy.Coordination.Mirror;
using Divvy.Ownership.Values;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;
using Divvy.StorageFormats.Shapes;
using Google.Protobuf;

namespace Divvy.Coordination.Admin;

/// <summary>Reads and imports a namespace's record of shapes, and rewrites its values. Only an instance can reach a
/// record in a database, or compare one with its build. Thread-safe.</summary>
internal sealed class ShapeAdmin(AdminServices services)
{
    public async Task<ShapesView> GetAsync(string space, CancellationToken cancellationToken)
    {
        services.Find(space);
        var record = await ReadAsync(space, cancellationToken).ConfigureAwait(false);
        var sessions = InstancesOf(space).ToLookup(one => one.Record.ChecksShapes, one => one.Ref.Session.Value);
        return new(record, [.. sessions[true]], [.. sessions[false]]);
    }

    /// <summary>Unless an empty namespace is needed, every instance uses the joint record when this returns.</summary>
    public async Task<ShapesImported> ImportAsync(
        string space, ShapesImport import, CancellationToken cancellationToken)
    {
        if (import.Record.Length is 0 or > ShapeRecord.MaxPackedBytes)
            throw AdminException.BadRequest($"a record has 1 to {ShapeRecord.MaxPackedBytes} bytes");
        using var call = new OwnerCall(services, space, cancellationToken);
        var order = new ShapesOrder { Exported = ByteString.CopyFrom(import.Record), IsEmpty = import.IsEmpty };
        var response = await call.RetryAsync(() => AskAnyAsync(call, space, order), isIdempotent: true)
            .ConfigureAwait(false);
        if (!response.NeedsEmptyNamespace)
            await call.RetryAsync(() => RefreshAllAsync(call, space), isIdempotent: true).ConfigureAwait(false);
        return new(response.NeedsEmptyNamespace);
    }

    /// <summary>Lets an owner store one page of values in the form of its build. Repeating that does no harm.</summary>
    public async Task<ShapesRewritten> RewriteAsync(
        string space, ShapesRewrite rewrite, string? from, CancellationToken cancellationToken)
    {
        if (rewrite.Values.ContainsValue(null!))
            throw AdminException.BadRequest("each name in values needs a type");
        var order = new OperatorRewrite
        {
            From = string.IsNullOrEmpty(from) ? OperatorProtocol.CursorAt(0) : ValueCursor.Decode(from),
            Type = rewrite.Type,
            Values = { rewrite.Values },
        };
        using var call = new OwnerCall(services, space, cancellationToken);
        var hash = OperatorProtocol.HashOf(order.From)!.Value;
        var page = await call.SendAsync(hash, new() { Rewrite = order }, isIdempotent: true).ConfigureAwait(false);
        var next = page.Next is "" ? null : ValueCursor.Encode(page.Next);
        return new(page.Scanned, page.Changed, page.Kept, page.WhyKept, next);
    }

    private IEnumerable<MirroredInstance> InstancesOf(string space) => services.Find(space).Instances.Values;

    private async Task<byte[]> ReadAsync(string space, CancellationToken cancellationToken)
    {
        var (hasMark, hasValues) = await new EngineSwitch(services.Store, services.Layout)
            .ReadAsync(space, cancellationToken).ConfigureAwait(false);
        if (!hasMark || hasValues)
        {
            var key = EtcdRange.Key(services.Layout.Shapes(space));
            var found = await services.Store.GetAsync(key, null, cancellationToken).ConfigureAwait(false);
            return found.First?.Value.ToArray() ?? [];
        }
        if (InstancesOf(space).ToList() is [_, ..] all && !all.Exists(one => one.Record.ChecksShapes))
            return [];
        using var call = new OwnerCall(services, space, cancellationToken);
        var response = await call.RetryAsync(() => AskAnyAsync(call, space, new()), isIdempotent: true)
            .ConfigureAwait(false);
        return response.Shapes.ToByteArray();
    }

    private async Task<OperatorResponse> AskAnyAsync(OwnerCall call, string space, ShapesOrder order)
    {
        var response = OwnerClient.Retry($"no instance of {space} that knows the stored shapes is running");
        foreach (var instance in InstancesOf(space).Where(one => one.Record.ChecksShapes))
        {
            response = await call.AttemptAsync(instance, new() { Shapes = order }).ConfigureAwait(false);
            if (response.Outcome is not (OperatorOutcome.Retry or OperatorOutcome.Unknown))
                break;
        }
        return response;
    }

    /// <summary>An instance without shards needs the record too, for the calls that it sends.</summary>
    private async Task<OperatorResponse> RefreshAllAsync(OwnerCall call, string space)
    {
        var attempts = InstancesOf(space).Where(one => one.Record.ChecksShapes)
            .Select(instance => call.AttemptAsync(instance, new() { Shapes = new() }));
        var responses = await Task.WhenAll(attempts).ConfigureAwait(false);
        return responses.MaxBy(response => response.Outcome) ?? new() { Outcome = OperatorOutcome.Done };
    }
}
