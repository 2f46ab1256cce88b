namespace Divvy.StorageFormats;

internal sealed partial class Parked
{
    /// <summary>The <see cref="Lane"/> of a parked effect.</summary>
    public const string EffectLane = "effect";

    private const int IdLength = 16;
    private const string EffectOrigin = "effect ";

    /// <summary>The effect, if it or the handler of its outcome is parked.</summary>
    public Guid? EffectId =>
        Lane == EffectLane || TurnIdentity.Of(this).IsOutcomeOfEffect
            ? Guid.Parse(Origin.AsSpan(EffectOrigin.Length))
            : null;

    /// <summary>The identifier under which work is parked, from a text that identifies the work.</summary>
    public static string IdOf(string text) => ValueNames.Digest(text)[..IdLength];

    public static string OriginOf(Guid effect) => $"{EffectOrigin}{effect}";

    public static Parked OfEffect(Message effect, long nowMs) => new()
    {
        Message = effect,
        Origin = OriginOf(Guid.Parse(effect.Effect.Id)),
        ParkedMs = nowMs,
        Lane = EffectLane,
        Id = effect.Effect.Id,
    };

    /// <summary>The name of its timer, if that is cancelled; see <see cref="Cleanup.CancelledTimers"/>.</summary>
    public string? FindCancelledTimer(IReadOnlyDictionary<string, long> timers) =>
        TurnIdentity.Of(this).TimerName is { } name && timers.TryGetValue(name, out var untilMs) && ParkedMs <= untilMs
            ? name
            : null;
}
