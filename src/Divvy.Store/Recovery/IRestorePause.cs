namespace Divvy.Store.Recovery;

/// <summary>Pauses the namespaces of a state that is being restored, and looks at their values. The store knows the
/// encoding of neither.</summary>
internal interface IRestorePause
{
    /// <summary>Returns a namespace's settings with a pause. Every member must get the same bytes.</summary>
    byte[] Pause(string space, ReadOnlySpan<byte> settings, long revision);

    /// <summary>Takes one stored value, whose path is relative to those of its namespace.</summary>
    void Visit(string space, string path, ReadOnlyMemory<byte> content);
}
