namespace Divvy.Rpc.Listening;

/// <summary>Among the features of a request over HTTP/1.1 without TLS whose port speaks HTTP/2 as well.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DualPortFeature
{
    internal static readonly DualPortFeature Instance = new();

    private DualPortFeature()
    {
    }
}
