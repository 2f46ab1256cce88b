using Divvy.Client.Storage;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>A timer of an entity.</summary>
/// <param name="Name">The name under which it was scheduled.</param>
/// <param name="Method">The name of the method that it calls, without <c>Async</c>.</param>
/// <param name="DueAt">The time of its next occurrence. It is in the past while that is being retried.</param>
/// <param name="IsRecurring">Whether it fires until it is cancelled.</param>
public sealed record EntityTimer(string Name, string Method, DateTimeOffset DueAt, bool IsRecurring)
{
    /// <summary>The timers of a turn's entity, with the changes that the turn has made so far.</summary>
    internal static List<EntityTimer> ListOf(EntityTurn turn)
    {
        var prefix = turn.KeyOf(ValueKind.Timer);
        Dictionary<string, StoredValue?> values = [];
        using (var view = turn.Shard.View())
        {
            foreach (var timer in turn.IsOfFormerIncarnation ? [] : view.ListAhead(prefix))
                values[timer.Name] = view.Ahead(timer);
        }

        foreach (var (key, value) in turn.Staged?.List(prefix.Name) ?? [])
            values[key.Name] = value;
        return
        [
            .. from one in values
               where one.Value is not null
               let timer = StoredTimer.Parser.ParseFrom(one.Value.Bytes).Latest
               where !timer.IsJob
               let name = one.Key[prefix.Name.Length..]
               orderby TimerPolicy.DueOf(timer), timer.Message.Position
               let due = TimerPolicy.InZone(TimerPolicy.DueOf(timer), timer.Schedule?.TimeZone)
               select new EntityTimer(name, timer.Message.Invocation.Method, due, timer.Schedule is not null),
        ];
    }
}
