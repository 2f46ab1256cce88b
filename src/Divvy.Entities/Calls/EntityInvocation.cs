using Divvy.Client.Calls;
using Divvy.Client.Shapes;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Divvy.StorageFormats.Shapes;

namespace Divvy.Entities;

/// <summary>Collects the arguments of a call, message or effect. Only generated code uses it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly struct EntityInvocation
{
    private readonly IShardCallSerializer serializer;
    private readonly Invocation invocation;

    /// <summary>Has the shapes of the versions; null: this process is no admitted instance of the namespace.</summary>
    private readonly ShapeCodec? codec;

    private EntityInvocation(IShardCallSerializer serializer, string method, ShapeCodec? codec = null)
    {
        this.serializer = serializer;
        this.codec = codec ?? serializer as ShapeCodec;
        invocation = new() { Method = method };
    }

    public static EntityInvocation Of<T>(EntityRef<T> entity, string method)
        where T : class, IEntityContract
    {
        var admitted = entity.Transport.Shapes.Hosted is { Record: not null } hosted ? hosted.Calls : null;
        return new(entity.Transport.Serializer, method, admitted);
    }

    public static EntityInvocation Of<T>(EntitySender<T> entity, string method)
        where T : class, IEntityContract => new(entity.Serializer, method);

    public static EntityInvocation Of<T>(EffectSender<T> effect, string method)
        where T : Effect => new(effect.Serializer, EffectNames.Qualify(EffectType.Of<T>().Name, method));

    public EntityInvocation With<TArgument>(TArgument argument)
    {
        Add(argument);
        invocation.DefaultArguments = 0;
        return this;
    }

    /// <summary>Adds the argument of a parameter that has a default value.</summary>
    public EntityInvocation WithOptional<TArgument>(TArgument argument, TArgument defaultValue)
    {
        var isDefault = EqualityComparer<TArgument>.Default.Equals(argument, defaultValue);
        Add(argument);
        invocation.DefaultArguments = isDefault ? invocation.DefaultArguments + 1 : 0;
        return this;
    }

    public void Send<T>(EntitySender<T> entity)
        where T : class, IEntityContract => entity.Add(invocation);

    public PendingEffect<TResult> Run<T, TResult>(EffectSender<T> effect)
        where T : Effect => effect.Add<TResult>(invocation);

    public async Task CallAsync<T>(EntityRef<T> entity, bool isReadOnly, CancellationToken cancellationToken)
        where T : class, IEntityContract
    {
        var call = CallOf(entity, isReadOnly);
        var reply = await SendAsync(call, cancellationToken).ConfigureAwait(false);
        if (!reply.IsDone)
            throw await ExceptionOfAsync(call, reply, cancellationToken).ConfigureAwait(false);
    }

    public async Task<TResult> QueryAsync<T, TResult>(
        EntityRef<T> entity, bool isReadOnly, CancellationToken cancellationToken)
        where T : class, IEntityContract
    {
        var call = CallOf(entity, isReadOnly);
        var reply = await SendAsync(call, cancellationToken).ConfigureAwait(false);
        return await ResultOfAsync<TResult>(call, reply, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Waits until a read-only method returns something other than null. Null: the time is up.</summary>
    public async Task<TResult?> WaitAsync<T, TResult>(
        EntityRef<T> entity, TimeSpan timeout, CancellationToken cancellationToken)
        where T : class, IEntityContract
    {
        if (timeout != Timeout.InfiniteTimeSpan)
            ArgumentOutOfRangeException.ThrowIfLessThan(timeout, TimeSpan.Zero);
        var call = CallOf(entity, isReadOnly: true);
        if (EntityTurn.Current is { IsRunning: true } turn)
        {
            throw new InvalidOperationException(
                $"{turn} cannot wait for {call}, because no other turn of its entity could run meanwhile. Have the"
                    + " other entity send a message when it has the outcome.");
        }

        var reply = await new OutcomeCall(call, timeout).RunAsync(cancellationToken).ConfigureAwait(false);
        return reply.IsEmpty
            ? default
            : await ResultOfAsync<TResult>(call, reply, cancellationToken).ConfigureAwait(false);
    }

    private static async ValueTask<TResult> ResultOfAsync<TResult>(
        OutgoingCall call, EntityReply reply, CancellationToken cancellationToken)
    {
        if (!reply.IsDone)
            throw await ExceptionOfAsync(call, reply, cancellationToken).ConfigureAwait(false);
        var shapes = call.Transport.Shapes;
        var codec = CallShapes.IsShaped(typeof(TResult))
            ? await FindCodecAsync(call, reply, cancellationToken).ConfigureAwait(false)
            : shapes.Unbound;
        try
        {
            shapes.Check(codec, PlaceKind.Result, call.Class!, call.Call.Invocation.Method);
            return reply.HasResult
                ? codec.ReadWhole<TResult>(reply.Result)
                : throw new InvalidDataException("The owner's version of the method returns nothing.");
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            var unreadable = EntityReply.Failed(
                Outcome.Unreadable, $"The result cannot be read. {failure.SafeMessage()}");
            throw new EntityException($"{call}: {unreadable.Error}", unreadable, mayHaveRun: true);
        }
    }

    private static ValueTask<EntityReply> SendAsync(OutgoingCall call, CancellationToken cancellation)
    {
        if (!call.IsReadOnly)
            call.Transport.AmbientTransactions?.Check();
        return call.SendAsync(cancellation);
    }

    /// <summary>Work that has outlived its turn or effect may serve any caller, so it inherits nothing.</summary>
    private static CallerContext? InheritedContext() =>
        EntityTurn.Current is { IsRunning: true } turn ? turn.CallerContext : EffectRun.Current?.Context;

    private static async ValueTask<Exception> ExceptionOfAsync(
        OutgoingCall call, EntityReply reply, CancellationToken cancellation)
    {
        reply.Thrown = null;
        if (reply.Declared is { } data && call.Class!.Methods.TryGetValue(call.Call.Invocation.Method, out var method))
        {
            var codec = await FindCodecAsync(call, reply, cancellation).ConfigureAwait(false);
            if (codec.Binding.FindConflict(PlaceKind.Exception, data.Type, "") is null)
                reply.Thrown = method.Failures.Read(reply, codec);
        }
        var isMismatch = reply is { Outcome: Outcome.Unreadable or Outcome.UnknownMethod, MayHaveRun: false };
        if (isMismatch && call.Transport.Shapes.Hosted is { Record: null })
        {
            var message = $"{call}: {reply.Cause} This instance is still starting, or its build is rejected.";
            return new EntityException(message, reply, mayHaveRun: false) { IsOfUnadmittedBuild = true };
        }
        return reply.Thrown ?? new EntityException($"{call}: {reply.Cause}", reply, reply.MayHaveRun);
    }

    private static async ValueTask<ShapeCodec> FindCodecAsync(
        OutgoingCall call, EntityReply reply, CancellationToken cancellation)
    {
        try
        {
            var shapes = call.Transport.Shapes;
            return await shapes.FindAsync(call.Class!, call.Key, reply.Shapes, cancellation).ConfigureAwait(false);
        }
        catch (EntityException failure)
        {
            throw new EntityException($"{call}: {failure.Message}", failure.Reply, reply.MayHaveEffect);
        }
    }

    private void Add<TArgument>(TArgument argument)
    {
        var (plain, whole) = typeof(TArgument) == typeof(FinalFailure) && argument is FinalFailure failure
            ? (failure.ToBytes(), null)
            : serializer.ToBothForms(argument, codec);
        invocation.Arguments.Add(plain);
        if (whole is not null)
            invocation.SetWhole(invocation.Arguments.Count - 1, whole);
    }

    private OutgoingCall CallOf<T>(EntityRef<T> entity, bool isReadOnly)
        where T : class, IEntityContract
    {
        var call = new Call { Invocation = invocation };
        invocation.Context = entity.Context ?? InheritedContext();
        var once = entity.IdempotencyKey is { } key
            ? new Once { Name = EntityCallContext.NameOfKey(entity.Context, $"key/{key}") }
            : null;
        if (entity is { Credentials: not 0, Transport.MayUseKeyReceiptFields: true })
            once?.Credentials = entity.Credentials;
        if (!isReadOnly)
            call.Once = once;
        var type = EntityType.Of<T>();
        return new(entity.Transport, type.Name, entity.Key, call, isReadOnly)
        {
            Class = type,
            KeyOfRead = isReadOnly ? once : null,
        };
    }
}
