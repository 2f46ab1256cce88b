namespace Divvy.Lab.Bridging;

/// <summary>What happens before the next connection is accepted.</summary>
internal enum AcceptFault
{
    None,
    Delay,
    ResetListen,
}
