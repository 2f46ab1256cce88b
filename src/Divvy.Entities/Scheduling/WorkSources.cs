using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>Creates the sources of the turns of stored work, and loads arguments that have parts. Thread-safe.
/// </summary>
internal sealed class WorkSources(EntityContext context, OpenShard shard)
{
    private readonly ArgumentParts parts = new(context.Transport);

    /// <summary>The source for a value that is due.</summary>
    public async ValueTask<ITurnSource> OfValueAsync(string key, string value, CancellationToken cancellation)
    {
        var (type, kind, rest) = ValueNames.Parse(value)!.Value;
        return kind switch
        {
            ValueKind.Retry => await PrepareRetryAsync(key, type, rest, cancellation).ConfigureAwait(false),
            ValueKind.Effect => new OutcomeSource(rest),
            ValueKind.Begun => new ResumeSource(isCall: false),
            _ => new TimerSource(rest),
        };
    }

    /// <summary>Null: the parts of the message are gone.</summary>
    /// <param name="delivery">The messages.</param>
    /// <param name="index">Which of them.</param>
    /// <param name="sender">The digest of their sender.</param>
    /// <param name="cancellation">Stops the loading.</param>
    public async ValueTask<MessageSource?> OfMessageAsync(
        Delivery delivery, int index, string sender, CancellationToken cancellation)
    {
        var message = delivery.Messages[index];
        var invocation = message.Parts is null
            ? message.Invocation
            : await parts.LoadAsync(message, cancellation).ConfigureAwait(false);
        return invocation is null ? null : new(delivery, index, sender, invocation);
    }

    private static Message? ReadParked(OpenShard shard, StateKey value)
    {
        using var view = shard.View();
        return view.Ahead(value) is { } stored ? Parked.Parser.ParseFrom(stored.Memory.Span).Message : null;
    }

    /// <summary>If a part is gone, the turn fails on the placeholders, and the message stays parked.</summary>
    private async Task<RetrySource> PrepareRetryAsync(string key, string type, string id, CancellationToken cancel)
    {
        var value = new StateKey(key, ValueNames.Of(type, ValueKind.Parked, id));
        var parked = await shard.UseAsync(key, value, ReadParked, cancel).ConfigureAwait(false);
        return new(id, parked?.Parts is null ? null : await parts.LoadAsync(parked, cancel).ConfigureAwait(false));
    }
}
