namespace Divvy.StorageFormats;

/// <summary>What the pieces of work that operators count together have in common. It holds no users' data.</summary>
/// <param name="State"><see cref="Parked"/>, <see cref="Retrying"/>, <see cref="Waiting"/> or <see cref="Overdue"/>.
/// </param>
/// <param name="Kind"><see cref="Message"/>, <see cref="Timer"/> or <see cref="Effect"/>.</param>
/// <param name="Class">The class of the entity that stores it. For an undelivered message, that is the sender.</param>
/// <param name="Method">What it runs, with its class if that can be another one. Empty: it is not known.</param>
/// <param name="Cause">The type of its last failure. Empty: it has not failed.</param>
internal readonly record struct WorkGroup(string State, string Kind, string Class, string Method, string Cause)
{
    /// <summary>It has failed its last attempt, and waits for an operator.</summary>
    public const string Parked = "parked";

    /// <summary>It has failed, and will be tried again.</summary>
    public const string Retrying = "retrying";

    /// <summary>It is queued or running, and has not failed.</summary>
    public const string Waiting = "waiting";

    /// <summary>A timer that should have fired.</summary>
    public const string Overdue = "overdue";

    /// <summary>In the list of pending work: a timer that fires as soon as it can.</summary>
    public const string Due = "due";

    /// <summary>In the list of pending work: a timer whose time has not come.</summary>
    public const string Scheduled = "scheduled";

    /// <summary>In the list of pending work: the kind of a call that tells an entity of a result or a failure.
    /// </summary>
    public const string Handler = "handler";

    public const string Message = "message";
    public const string Timer = "timer";
    public const string Effect = "effect";

    /// <summary>The cause of a failure that is no exception, such as a timeout or a missing method.</summary>
    public const string OtherCause = "other";

    private const int MaxCauseLength = 200;

    /// <summary>The exception's type, from a stored error of the form <c>TYPE: MESSAGE</c>.</summary>
    public static string CauseOf(string error)
    {
        var end = error.IndexOf(": ", StringComparison.Ordinal);
        var isType = end > 0 && !error.AsSpan(0, end).Contains(' ');
        return isType ? error[..Math.Min(end, MaxCauseLength)] : OtherCause;
    }
}
