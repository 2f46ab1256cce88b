using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Numbers the events of an entity, and keeps the most recent ones.</summary>
internal static class EventLog
{
    /// <summary>Adds the events that a turn has published.</summary>
    /// <param name="context">The namespace.</param>
    /// <param name="transaction">The turn's transaction, for reading.</param>
    /// <param name="entity">The entity.</param>
    /// <param name="published">The events.</param>
    /// <param name="set">Stores a value of the entity by name, or deletes it if the value is null.</param>
    public static void Append(
        EntityContext context,
        ShardTransaction transaction,
        Address entity,
        List<ByteString> published,
        Action<string, StoredValue?> set)
    {
        var counterName = ValueNames.Of(entity.Type, ValueNames.Last, ValueNames.Event);
        var last = TurnChanges.CountOf(transaction.Find(new(entity.Key, counterName)));
        var expiresMs = context.ExpiryAfter(context.Options.EventRetention, entity.Key);
        var kept = context.Options.MaxEvents;
        foreach (var value in published)
        {
            last++;
            set(NameOf(entity, last), new(value.ToByteArray(), expiresMs));
            if (last > kept)
                set(NameOf(entity, last - kept), null);
        }

        set(counterName, new(new Counter { Value = last }.ToByteArray(), 0));
    }

    private static string NameOf(Address entity, long sequence) =>
        ValueNames.Of(entity.Type, ValueNames.Event, ValueNames.Position(sequence));
}
