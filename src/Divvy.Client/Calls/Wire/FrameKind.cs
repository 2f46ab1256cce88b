namespace Divvy.Client.Calls.Wire;

/// <summary>What a frame is. A receiver passes over kinds that it does not know, so that later versions can add
/// some.</summary>
internal enum FrameKind : byte
{
    /// <summary>To the owner: a request, or the end of one that came in pieces. See <see cref="CallHead"/>.</summary>
    Call = 1,

    /// <summary>To the caller: what became of a call. See <see cref="Answers"/>.</summary>
    Answer = 2,

    /// <summary>Either way: a part of a message that is too large for one frame. Pieces of two messages do not mix;
    /// other frames may come between them.</summary>
    Piece = 3,

    /// <summary>To the owner: nobody waits for this call any more.</summary>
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
}
