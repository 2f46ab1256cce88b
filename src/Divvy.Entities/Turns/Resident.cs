using Divvy.Client.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.Entities.Turns;

/// <summary>An entity's object, with the stored state that it reflects.</summary>
internal sealed partial class Resident
{
    /// <summary>About what an idle entity needs besides its state.</summary>
    private const int Overhead = 500;

    private readonly AsyncServiceScope? scope;

    /// <exception cref="ShardStoreException">The state is unreadable.</exception>
    public Resident(EntityContext context, HostedType type, StateKey key, StoredValue? stored)
    {
        scope = type.HasServices ? context.Services.CreateAsyncScope() : null;
        try
        {
            Entity = type.Create(scope?.ServiceProvider ?? context.Services);
            if (type.Initial is null)
            {
                Entity.Load(key, null, context.Store);
                type.Initial = context.Save(Entity);
            }

            Entity.Load(key, stored, context.Store);
            var current = context.Save(Entity);
            (Stored, Loaded) = (stored?.Bytes, current);
            Unchanged = stored is null ? type.Initial : current;
            if (current.AsSpan().SequenceEqual(Stored))
                Unchanged = Loaded = Stored;
        }
        catch
        {
            _ = DisposeAsync(context.Log);
            throw;
        }
    }

    public Entity Entity { get; }

    /// <summary>The state in the store; null: there is none.</summary>
    public byte[]? Stored { get; private set; }

    /// <summary>The object's state between turns, serialized.</summary>
    public byte[]? Loaded { get; private set; }

    /// <summary>A state that needs no write. It differs from <see cref="Stored"/> after a migration, so that a turn
    /// that changes nothing leaves another version's state alone.</summary>
    public byte[]? Unchanged { get; private set; }

    /// <summary>An object takes more memory than its serialized state.</summary>
    public int Size => Overhead + (3 * (Loaded?.Length ?? 0));

    public bool NeedsDisposal => scope is not null || Entity is IDisposable or IAsyncDisposable;

    public static bool AreEqual(byte[]? one, byte[]? other) =>
        one == other || (one is not null && other is not null && one.AsSpan().SequenceEqual(other));

    public void Written(byte[]? stored, byte[] state) => (Stored, Loaded, Unchanged) = (stored, state, state);

    public async Task DisposeAsync(ILogger log)
    {
        try
        {
            await using var services = scope;
            if (Entity is IAsyncDisposable asynchronous)
                await asynchronous.DisposeAsync().ConfigureAwait(false);
            else
                (Entity as IDisposable)?.Dispose();
        }
        catch (Exception failure)
        {
            LogDisposeFailed(log, failure);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Disposing an entity or one of its services failed.")]
    private static partial void LogDisposeFailed(ILogger logger, Exception failure);
}
