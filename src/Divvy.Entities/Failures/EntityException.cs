using Divvy.Client.Calls;
using Divvy.Entities.Protocol;
using Microsoft.AspNetCore.Http;

namespace Divvy.Entities;

/// <summary>A call to an entity failed. Unless <see cref="MayHaveRun"/> is true, it has changed nothing.</summary>
public sealed class EntityException : Exception, IHttpFailure
{
    internal EntityException(string message, EntityReply reply, bool mayHaveRun, Exception? cause = null)
        : base(LogText.Escape(message), cause)
    {
        Reply = reply;
        reply.Thrown = this;
        MayHaveRun = mayHaveRun;
    }

    public EntityFailure Failure => (EntityFailure)(Reply.Outcome - Outcome.MethodFailed);

    /// <summary>Whether the call may have taken effect or still may, or its method has changed other entities, in this
    /// run or in one before a crash. With an idempotency key it is safe to repeat.</summary>
    public bool MayHaveRun { get; }

    /// <summary>The message of the exception that the method threw, or the cause of another failure.</summary>
    public string Reason => Reply.Error;

    (int Status, string Title)? IHttpFailure.Response => Failure switch
    {
        EntityFailure.OutcomeUnknown => StatusCodes.Status504GatewayTimeout,
        EntityFailure.KeyReused when !MayHaveRun => StatusCodes.Status422UnprocessableEntity,
        EntityFailure.TooLarge when !MayHaveRun => StatusCodes.Status413PayloadTooLarge,
        EntityFailure.Forbidden when !MayHaveRun && Is<UnauthorizedAccessException>() => StatusCodes.Status403Forbidden,
        EntityFailure.Deleted => StatusCodes.Status410Gone,
        _ when IsOfUnadmittedBuild => StatusCodes.Status503ServiceUnavailable,
        _ when Reply.IsFault => 0,
        _ when MayHaveRun => StatusCodes.Status504GatewayTimeout,
        EntityFailure.Full => StatusCodes.Status507InsufficientStorage,
        EntityFailure.Overloaded => StatusCodes.Status429TooManyRequests,
        EntityFailure.Unavailable => StatusCodes.Status503ServiceUnavailable,
        _ => 0,
    } is > 0 and var status ? (status, Failure.ToString()) : null;

    internal EntityReply Reply { get; }

    /// <summary>The owner does not know the shapes of the calling instance, so another one can serve the request.
    /// </summary>
    internal bool IsOfUnadmittedBuild { get; init; }

    /// <summary>Whether the method threw exactly this type of exception.</summary>
    public bool Is<TException>()
        where TException : Exception => Reply.ErrorType == typeof(TException).ToString();
}
