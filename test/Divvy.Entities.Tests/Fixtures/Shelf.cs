using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;

namespace Divvy.Entities.Tests.Fixtures;

/// <summary>An entity whose methods run the code of a test, which can use its protected members.</summary>
public sealed class Shelf(ShelfCode code, EntityClient entities) : Entity<ShelfState, string>
{
    internal ShelfState Data => State;

    internal EntityClient Entities => entities;

    internal EntityCallContext Context => CallContext;

    internal IReadOnlyList<EntityTimer> Timers => GetTimers();

    internal EntityDictionary<string, string> Texts => GetDictionary("texts", State.FormerTexts);

    internal EntityList<string> Lines => GetList("lines", State.FormerLines);

    public Task<string> Write(string name) => code[name](this);

    [ReadOnly]
    public Task<string> Read(string name) => code[name](this);

    public void Note(string text) => State.Notes.Add(text);

    public void NoteContext() => State.Notes.Add($"{CallContext.Tenant}/{CallContext.User}");

    [ReadOnly]
    public List<string> Notes() => State.Notes;

    [SuppressMessage("Divvy", "DIVVY016", Justification = "Tests choose the types.")]
    internal EntityDictionary<TKey, TValue> Open<TKey, TValue>(string name)
        where TKey : notnull => GetDictionary<TKey, TValue>(name);

    internal EntitySender<Shelf> To(string key) => Send<Shelf>(key);

    internal EntitySender<Shelf> In(string timer, TimeSpan delay) => Schedule<Shelf>(timer, delay);

    internal EffectSender<T> Start<T>()
        where T : Effect => Run<T>();

    internal void NoteContextAfter<T>(PendingEffect<T> effect) => effect.Then(NoteContext);

    internal void Cancel(string timer) => CancelTimer(timer);

    internal void Announce(string text) => Publish(text);

    internal void Reset() => ClearState();

    internal void Delete() => DeleteEntity();
}

public sealed class ShelfState
{
    public List<string> Notes { get; set; } = [];

    public Dictionary<string, string> FormerTexts { get; set; } = [];

    public List<string> FormerLines { get; set; } = [];
}

public sealed class ShelfCode : ConcurrentDictionary<string, Func<Shelf, Task<string>>>
{
    /// <summary>Returns the name under which a <see cref="Shelf"/> runs the code.</summary>
    public string Add(Func<Shelf, Task<string>> run)
    {
        var name = $"{Guid.NewGuid()}";
        this[name] = run;
        return name;
    }
}
