using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>One attempt of an effect. Only generated code uses it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class EffectRun
{
    private static readonly AsyncLocal<EffectRun?> ambient = new();

    private readonly EntityContext context;
    private readonly Message message;
    private IServiceProvider? services;
    private volatile bool hasEnded;

    internal EffectRun(EntityContext context, Address entity, Message message)
    {
        this.context = context;
        this.message = message;
        Entity = entity;
    }

    public CancellationToken CancellationToken { get; private set; }

    /// <summary>The attempt that the current code runs in; null also if it has ended.</summary>
    internal static EffectRun? Current => ambient.Value is { hasEnded: false } run ? run : null;

    internal Address Entity { get; }

    internal string Namespace => context.Transport.Namespace;

    internal bool HasFailureHandler => message.OnFailure is not null;

    internal CallerContext? Context => message.Invocation.Context;

    internal Guid Id => Guid.Parse(message.Effect.Id);

    internal int Attempt => message.Attempts + 1;

    /// <summary>Null: the method has no result, or no handler takes it.</summary>
    internal ByteString? Result { get; private set; }

    /// <inheritdoc cref="EntityReply.WholeResult"/>
    internal ByteString? WholeResult { get; private set; }

    /// <summary>Why the result of a method that has succeeded could not be serialized.</summary>
    internal Exception? ResultFailure { get; private set; }

    /// <summary>The method has not started, because this version cannot read an argument.</summary>
    internal EntityReply? UnreadableArgument { get; private set; }

    public T Argument<T>(int index, string name)
    {
        try
        {
            return context.Serializer.ReadArgument<T>(message.Invocation, index, name);
        }
        catch (EntityException unreadable)
        {
            UnreadableArgument = unreadable.Reply;
            throw;
        }
    }

    public T Argument<T>(int index, string name, T otherwise) =>
        index < message.Invocation.Arguments.Count ? Argument<T>(index, name) : otherwise;

    /// <summary>Resolves a parameter that is marked <c>[FromServices]</c> or <c>[FromKeyedServices]</c>.</summary>
    public T Service<T>(object? key, bool isRequired) => services!.Resolve<T>(key, isRequired, this);

    public void Return<T>(T value)
    {
        try
        {
            if (message.Effect.OnResult?.ArgumentCount > 0)
                (Result, WholeResult) = context.Serializer.ToBothForms(value, context.Serializer);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            ResultFailure = failure;
        }
    }

    public override string ToString() => $"{message.Invocation.Method} of {Entity.Text}";

    /// <summary>It is ambient, so it is right even if the application registers the class as a singleton.</summary>
    /// <exception cref="InvalidOperationException">The current code is not part of an attempt.</exception>
    internal static EffectRun Of(Effect effect) => ambient.Value ?? throw new InvalidOperationException(
        $"{effect.GetType().Name} was not started by an entity. Use Run<{effect.GetType().Name}>() in a turn.");

    /// <summary>From here on, this flow of control runs the effect's method.</summary>
    internal void Enter(IServiceProvider scope, CancellationToken cancellationToken)
    {
        services = scope;
        CancellationToken = cancellationToken;
        ambient.Value = this;
    }

    internal void Leave() => hasEnded = true;
}
