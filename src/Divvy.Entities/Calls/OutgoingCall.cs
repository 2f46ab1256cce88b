using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>A call to an entity that is about to be sent.</summary>
/// <param name="Transport">The namespace of the entity.</param>
/// <param name="Type">Its class.</param>
/// <param name="Key">Its key.</param>
/// <param name="Call">What is sent.</param>
/// <param name="IsReadOnly">Whether the caller's version of the method only reads.</param>
internal readonly record struct OutgoingCall(
    EntityTransport Transport, string Type, string Key, Call Call, bool IsReadOnly)
{
    /// <summary>Sends a request that runs no method, such as one for a list; null: it is a call. It gets a random
    /// number, which is the same whenever a request that changes something is sent again.</summary>
    public Func<long, CancellationToken, ValueTask<EntityReply>>? Operation { get; init; }

    /// <summary>The caller's class or contract, whose types have written the arguments; null: it runs no method.
    /// </summary>
    public EntityType? Class { get; init; }

    /// <summary>The idempotency key of a read, which counts if the owner's method is no longer read-only.</summary>
    public Once? KeyOfRead { get; init; }

    /// <summary>It would need a key as a change, so it fails if the owner's method is no longer read-only.</summary>
    public bool StaysRead { get; init; }

    /// <summary>What <see cref="Operation"/> sends.</summary>
    public EntityRequest? Request { get; private init; }

    /// <summary>Whether it only waits, for an outcome, for events or for projections.</summary>
    public bool IsWait => Request is { HasEventsAfter: true } or { AwaitProjections: true }
        || (Operation is not null && Class is not null);

    /// <summary>The database's era to which the caller belongs; 0: none.</summary>
    public long Era { get; private init; }

    /// <inheritdoc cref="EntityRequest.ImportPhase"/>
    public int? ImportPhase { get; private init; }

    /// <summary>Its number among its run's calls of the same method of the same entity.</summary>
    public int Ordinal { get; init; }

    /// <summary>Its request has made no other change at that entity.</summary>
    public bool IsFirstChange { get; init; }

    /// <summary>The entity, as the chain of a call names it.</summary>
    public string Target => $"{Transport.Namespace}/{Type}/{Key}";

    /// <summary>Describes a request that runs no method, so that a run can record it like a call.</summary>
    public static OutgoingCall Of(EntityTransport transport, string key, EntityRequest request, bool isReadOnly = true)
    {
        var invocation = new Invocation { Method = $"~{request.OperationCase}" };
        invocation.Arguments.Add(request.ToByteString());
        return new(transport, request.Type, key, new() { Invocation = invocation }, isReadOnly)
        {
            Operation = (_, cancellation) => transport.SendAsync(key, request, cancellation),
            Request = request,
        };
    }

    /// <summary>Binds it to its caller's era, unless it leaves the namespace, which can have another database.
    /// </summary>
    public OutgoingCall InEra(EntityTransport home, long era, int importPhase)
    {
        if (Transport != home)
            return this;
        Request?.Era = era;
        Request?.ImportPhase = importPhase;
        return this with { Era = era, ImportPhase = importPhase };
    }

    /// <summary>Sends it as a part of the turn or the HTTP request that the current code runs for, if there is one.
    /// Every public API sends through this, so that a later run gets the same reply (E24 in docs/design/entities.md).
    /// </summary>
    public ValueTask<EntityReply> SendAsync(CancellationToken cancellation) => EntityTurn.Current is { } turn
        ? turn.CallAsync(this, cancellation)
        : KeyedRequest.CallAsync(this, cancellation);

    /// <summary>Sends it without a journal.</summary>
    public ValueTask<EntityReply> SendAloneAsync(CancellationToken cancellation) =>
        Operation?.Invoke(Transport.Random.NextInt64(), cancellation) ?? Transport.CallAsync(this, cancellation);

    /// <summary>Code that has outlived its run can only read, because each run would repeat its changes.</summary>
    public ValueTask<EntityReply> SendAfterRunAsync(string run, CancellationToken cancellation) =>
        IsReadOnly ? (this with { StaysRead = true }).SendAloneAsync(cancellation) : throw RejectAfterRun(run);

    /// <summary>Returns the exception to throw. It is logged too, because nobody may await the call.</summary>
    public InvalidOperationException RejectAfterRun(string run)
    {
        var error = LogText.Escape(
            $"The call {this} was not made, because {run} has ended. Await all calls, or use a message or an effect.");
        if (Transport.LateCallLog.IsDue(Transport.Time.GetUtcNow().ToUnixTimeMilliseconds()))
            EntityLog.CallAfterRun(Transport.Log, error);
        return new(error);
    }

    /// <summary>Identifies the call in a journal. Earlier releases have stored the same hash, without a sketch.
    /// </summary>
    /// <param name="isRerun">False: it is only stored, and not compared with the calls of an earlier run.</param>
    public CallIdentity ToIdentity(bool isRerun)
    {
        var invocation = Call.Invocation;
        var identity = new Invocation
        {
            Method = $"{Target.Length}/{Target}/{invocation.Method}/{Call.Once?.Name}",
            Arguments = { invocation.Arguments.Take(invocation.RequiredArguments) },
        };
        var hash = ByteString.CopyFrom(ValueNames.Digest(identity.ToByteArray()));
        if (Class?.Methods.GetValueOrDefault(invocation.Method)?.StoredParameters is not { } parameters)
            return CallIdentity.Of(hash);
        var (sketch, sorted) = SketchWriter.Write(identity.Method, invocation, parameters, Transport.Serializer);
        var hashed = invocation.DefaultArguments == 0 || !isRerun
            ? sketch
            : SketchWriter.Write(identity.Method, identity, parameters, Transport.Serializer).Sketch;
        return new(hash, sketch, hashed) { SortedSketch = sorted };
    }

    public override string ToString() => $"{Type}/{Key}.{Call.Invocation.Method}";
}
