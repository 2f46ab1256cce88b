using System.Text.Json;
using System.Text.Json.Serialization;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Tells an entity that one of its effects, messages or timers has failed its last attempt, or was cancelled.
/// </summary>
public sealed partial record FinalFailure
{
    /// <summary>The effect's <see cref="Effect.Id"/>, which names what to undo. It is empty for a message or timer.
    /// </summary>
    public Guid EffectId { get; init; }

    /// <summary>The message of the last exception, or another cause.</summary>
    public string Message { get; init; } = "";

    /// <summary>The full name of the last exception's type; null if there was no exception.</summary>
    public string? ExceptionType { get; init; }

    /// <summary>How many attempts have failed. Those that a crash or a move has interrupted are not counted.</summary>
    public int Attempts { get; init; }

    /// <summary>Whether something may have happened that must be undone. For an effect, it is false only if its one
    /// attempt has thrown an exception that the method declares with <see cref="ThrowsAttribute{TException}"/>. For a
    /// message or timer, it is true if the calls of any attempt may have changed other entities.</summary>
    public bool MayHaveRun { get; init; }

    /// <summary>Whether the entity has cancelled the effect, or an operator has dropped the message, timer or effect.
    /// Check <see cref="MayHaveRun"/> too, because dropped work may have taken effect.</summary>
    public bool IsCancelled { get; init; }

    /// <summary>The serialized members of a declared exception. Use <see cref="As{TException}"/> to read them.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public string? ExceptionData { get; init; }

    /// <summary>Whether the method threw exactly this type of exception.</summary>
    public bool Is<TException>()
        where TException : Exception => ExceptionType == typeof(TException).ToString();

    /// <summary>The exception with its data, if the method declares it and it is of this type; otherwise null.
    /// </summary>
    /// <exception cref="InvalidOperationException">It is not called in a turn.</exception>
    public TException? As<TException>()
        where TException : Exception
    {
        var turn = EntityTurn.Current
            ?? throw new InvalidOperationException("The exception of a failure can be read only in an entity.");
        if (ExceptionData is null)
            return null;
        var data = DeclaredData.Parser.ParseFrom(ByteString.FromBase64(ExceptionData));
        return DeclaredException.Find(data.Type)?.Read(data, Message, turn.Context.Serializer) as TException;
    }

    /// <param name="failed">The message, with the attempt that has failed.</param>
    /// <param name="reply">The outcome of that attempt.</param>
    internal static FinalFailure Of(Message failed, EntityReply reply) => new()
    {
        EffectId = failed.Effect is { } effect ? Guid.Parse(effect.Id) : Guid.Empty,
        Message = reply.Error,
        ExceptionType = reply.ErrorType is "" ? null : reply.ErrorType,
        Attempts = failed.Attempts,
        MayHaveRun = reply.MayHaveRun,
        IsCancelled = failed.Effect?.IsCancelled == true,
        ExceptionData = reply.Declared?.ToByteString().ToBase64(),
    };

    internal static FinalFailure FromBytes(ReadOnlySpan<byte> bytes) =>
        JsonSerializer.Deserialize(bytes, Json.Default.FinalFailure)!;

    /// <summary>It is always JSON, because the application's serializer need not know this type.</summary>
    internal ByteString ToBytes() =>
        ByteString.CopyFrom(JsonSerializer.SerializeToUtf8Bytes(this, Json.Default.FinalFailure));

    [JsonSerializable(typeof(FinalFailure))]
    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    private sealed partial class Json : JsonSerializerContext;
}
