using System.Diagnostics;
using Divvy.Entities.Protocol;
using Divvy.Records;

namespace Divvy.Entities;

/// <summary>Consecutive records of one ordered log, on their way to entities of a class. Each takes effect once,
/// however often it is delivered within seven days. Not thread-safe.</summary>
/// <remarks>Deliver the batches of a log one after the other, and move your checkpoint only when
/// <see cref="DeliverAsync"/> has returned. Two readers of a log may overlap if each does that.
/// <c>AddSourceToEntities</c> does it for you.</remarks>
public sealed class EntityBatch<T>
    where T : class, IEntityContract
{
    private readonly EntityTransport transport;
    private readonly string source;
    private readonly List<(string Key, Message Message)> records = [];

    internal EntityBatch(EntityTransport transport, string source)
    {
        this.transport = transport;
        this.source = source;
    }

    /// <summary>Adds the log's next record. If it throws, the batch is unchanged.</summary>
    /// <param name="key">The key of the record's entity.</param>
    /// <param name="position">Higher than that of the record before.</param>
    /// <param name="deliver">Calls the method that the record runs.</param>
    /// <exception cref="ArgumentException">The key is invalid, or the position does not rise.</exception>
    public void Add(string key, RecordPosition position, Action<EntitySender<T>> deliver)
    {
        ArgumentNullException.ThrowIfNull(deliver);
        if (string.CompareOrdinal(position.Text, records.Count > 0 ? records[^1].Message.Position : "") <= 0)
            throw new ArgumentException("Each position must be higher than the one before.", nameof(position));
        records.Add(ToMessage(transport, key, position, deliver));
    }

    /// <summary>Waits until each record is applied or parked, and that is stored. It waits out any outage, and the
    /// retries of a method that fails.</summary>
    /// <returns>How many records were ignored as repeats.</returns>
    /// <exception cref="InvalidOperationException">This process may not call a record's method.</exception>
    public async Task<int> DeliverAsync(CancellationToken cancellationToken = default)
    {
        var type = EntityType.Of<T>().Name;
        var ends = records.Take(1).Concat(records.TakeLast(1)).Select(one => one.Message.Position);
        var request = new EntityRequest { Type = type, Delivery = new() };
        var delivery = new RecordDelivery(transport, type, source);
        // Positions already keep a record from taking effect twice, so a later run needs only the result.
        var call = OutgoingCall.Of(transport, string.Join('/', ends.Prepend(source)), request) with
        {
            Operation = async (_, token) =>
                new() { Repeats = await delivery.RunAsync(records, token).ConfigureAwait(false) },
        };
        return (await call.SendAsync(cancellationToken).ConfigureAwait(false)).Repeats;
    }

    internal static (string Key, Message Message) ToMessage(
        EntityTransport transport, string key, RecordPosition position, Action<EntitySender<T>> deliver)
    {
        var normalized = EntityType.Of<T>().CheckKey(key);
        var message = EntitySender<T>.CaptureMessage(transport.Serializer, deliver);
        message.Position = position.Text;
        message.Trace = Activity.Current?.Id ?? "";
        return (normalized, message);
    }
}
