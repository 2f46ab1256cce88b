using Divvy.Client.Storage;
using Divvy.Records;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>The effects that one turn starts and cancels (E16 in docs/design/entities.md). Not thread-safe.</summary>
internal sealed class StagedEffects(string type, string key)
{
    private readonly List<Message> added = [];
    private readonly HashSet<string> cancelled = [];

    public bool HasNew => added.Count > 0;

    public IReadOnlyList<Message> Added => added;

    public void Add(Message effect) => added.Add(effect);

    public void Cancel(Guid id) => cancelled.Add($"{id:N}");

    /// <summary>Sets the values of the effects, which must have their positions.</summary>
    public void WriteTo(ShardTransaction transaction, Action<string, StoredValue?> set, long nowMs)
    {
        foreach (var effect in added)
        {
            effect.Effect.IsCancelled = cancelled.Remove(effect.Effect.Id);
            set(EffectNames.Of(type, effect), StoredValue.Due(effect.ToByteArray(), DueTimes.AtOnce(nowMs)));
        }

        if (cancelled.Count == 0)
            return;
        var all = transaction.ListAhead(new(key, ValueNames.Of(type, ValueNames.Effect)));
        foreach (var value in all.Where(one => cancelled.Contains(EffectNames.IdOf(one.Name))))
        {
            var message = transaction.Find(value) is { } stored ? Message.Parser.ParseFrom(stored.Bytes) : null;
            // Otherwise it has ended, and its outcome stands.
            if (message?.Effect is not { } effect)
                continue;
            effect.IsCancelled = true;
            set(value.Name, DueAtOnce(message));
        }
    }

    private static StoredValue DueAtOnce(Message effect) => StoredValue.Due(effect.ToByteArray());
}
