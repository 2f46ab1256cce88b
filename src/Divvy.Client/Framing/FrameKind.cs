namespace Divvy.Client.Framing;

/// <summary>What a frame is. A receiver passes over kinds that it does not know, so that later versions can add
/// some.</summary>
internal enum FrameKind : byte
{
    /// <summary>To the owner: a request, or the end of one that came in pieces.</summary>
    Call = 1,

    /// <summary>To the caller: what became of a call.</summary>
    Answer = 2,

    /// <summary>Either way: a part of a message that is too large for one frame. Pieces of two messages do not mix;
    /// other frames may come between them.</summary>
    Piece = 3,

    /// <summary>To the owner: nobody waits for this call any more. Out of a tunnel: the response was aborted.
    /// </summary>
    Cancel = 4,

    /// <summary>To the caller: begin no calls here; those that are under way are answered.</summary>
    Goodbye = 5,

    /// <summary>To the owner: say that you are there.</summary>
    Ping = 6,

    /// <summary>To the caller: the owner's process is there.</summary>
    Pong = 7,

    /// <summary>To the owner: the calls that follow were sent at this time. Its number is the caller's milliseconds,
    /// from any origin.</summary>
    Clock = 8,

    /// <summary>Into a tunnel: an HTTP request with its body.</summary>
    Request = 9,

    /// <summary>Out of a tunnel: the next bytes of an HTTP response, which begins with its head.</summary>
    Response = 10,

    /// <summary>Out of a tunnel: the response is complete.</summary>
    End = 11,

    /// <summary>Into a tunnel: this many bytes of the response were read, so as many more may come.</summary>
    Credit = 12,

    /// <summary>To the caller: what a retry of this call must carry. Only owners up to version 0.4.0 send it.</summary>
    Checkpoint = 13,

    /// <summary>To the owner: every retry of this call will carry its last checkpoint.</summary>
    CheckpointKept = 14,
}
