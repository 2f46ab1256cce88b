namespace Divvy.Client.AspNetCore.Streaming;

/// <summary>The writer of a response body, as another thread sees it.</summary>
internal interface IWatchedBody
{
    /// <summary>Whether a part of the body has been flushed.</summary>
    bool HasSentBytes { get; }
}
