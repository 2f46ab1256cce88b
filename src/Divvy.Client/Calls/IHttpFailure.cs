namespace Divvy.Client.Calls;

/// <summary>An exception that chooses the response to a request whose endpoint does not catch it.</summary>
internal interface IHttpFailure
{
    /// <summary>Null: it is the application's error.</summary>
    (int Status, string Title)? Response { get; }
}
