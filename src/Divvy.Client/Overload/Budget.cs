namespace Divvy.Client.Overload;

/// <summary>How often something may be done: a bucket of tokens that time fills. Reads no clock.</summary>
internal sealed class Budget(int most, int perSecond)
{
    private double spent;
    private long? filledMs;

    public void Earn(double tokens) => spent = Math.Max(0, spent - tokens);

    public bool TrySpend(long nowMs)
    {
        Earn((nowMs - (filledMs ?? nowMs)) * perSecond / 1_000.0);
        filledMs = nowMs;
        if (spent + 1 > most)
            return false;
        spent++;
        return true;
    }
}
