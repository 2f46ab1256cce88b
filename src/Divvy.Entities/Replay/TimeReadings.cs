using Divvy.Entities.Protocol;

namespace Divvy.Entities;

/// <summary>The times that the code of a turn has read. They are stored with its next change, so that a later run takes
/// the same decisions (E32 in docs/design/entities.md). Reads no clock, thread-safe.</summary>
internal sealed class TimeReadings
{
    /// <summary>Further readings between two changes are not recorded.</summary>
    public const int MaxPerChange = 16;

    private readonly List<long> unrecorded = [];
    private Dictionary<int, long>? recorded;
    private int firstUnrecorded;
    private int count;

    /// <summary>Returns the time that the code gets.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="isReplaying">The run has yet to make a change that an earlier run has made.</param>
    public DateTimeOffset Read(DateTimeOffset now, bool isReplaying)
    {
        lock (unrecorded)
        {
            if (isReplaying && recorded?.TryGetValue(count, out var ticks) == true)
            {
                unrecorded.Clear();
                firstUnrecorded = ++count;
                return new(ticks, TimeSpan.Zero);
            }

            count++;
            if (unrecorded.Count < MaxPerChange)
                unrecorded.Add(now.UtcTicks);
            return now;
        }
    }

    /// <summary>Takes the readings since the last change; null: there are none.</summary>
    public RecordedTimes? Take()
    {
        lock (unrecorded)
        {
            var taken = unrecorded.Count == 0 ? null : new RecordedTimes { First = firstUnrecorded };
            taken?.Ticks.AddRange(unrecorded);
            unrecorded.Clear();
            firstUnrecorded = count;
            return taken;
        }
    }

    /// <summary>Adds the readings of an earlier run. They replace those of the runs before it.</summary>
    public void Load(RecordedTimes times)
    {
        lock (unrecorded)
        {
            for (var index = 0; index < times.Ticks.Count; index++)
                (recorded ??= [])[times.First + index] = times.Ticks[index];
        }
    }
}
