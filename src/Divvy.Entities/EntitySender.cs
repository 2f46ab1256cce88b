using Divvy.Client.Calls;
using Divvy.Records;

namespace Divvy.Entities;

/// <summary>Has the methods of <typeparamref name="T"/>, without results. Call one to choose what a message or timer
/// runs.</summary>
public sealed class EntitySender<T>
    where T : Entity
{
    internal EntitySender(IShardCallSerializer serializer, Action<Invocation> add) =>
        (Serializer, Add) = (serializer, add);

    internal IShardCallSerializer Serializer { get; }

    internal Action<Invocation> Add { get; }

    /// <summary>What a function calls on a sender.</summary>
    /// <exception cref="InvalidOperationException">It does not call exactly one method.</exception>
    internal static Invocation Capture(IShardCallSerializer serializer, Action<EntitySender<T>> choose)
    {
        List<Invocation> chosen = [];
        choose(new(serializer, chosen.Add));
        return chosen is [var only]
            ? only
            : throw new InvalidOperationException($"The function must call exactly one method of {typeof(T).Name}.");
    }
}
