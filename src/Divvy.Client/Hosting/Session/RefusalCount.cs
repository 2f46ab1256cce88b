using Divvy.Rpc;

namespace Divvy.Client.Hosting.Session;

/// <summary>When a failure that repeats is worth a line in the log: the first time, the tenth, the hundredth. What a
/// refusal says may change each time, as a lease's remaining seconds do; its kind tells whether it is the
/// same.</summary>
internal sealed class RefusalCount
{
    private const int Step = 10;

    private RpcStatusCode? kind;
    private int count;
    private int nextSaid = 1;

    /// <summary>How often this kind has come in a row; null: nothing to say.</summary>
    public int? Note(RpcStatusCode code)
    {
        if (code != kind)
            (kind, count, nextSaid) = (code, 0, 1);
        if (++count < nextSaid)
            return null;
        nextSaid *= Step;
        return count;
    }

    /// <summary>It has ended.</summary>
    public void Clear() => kind = null;
}
