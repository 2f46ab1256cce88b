namespace Divvy.Lab.Bridging;

/// <summary>What befalls one connection for all its life: the faults of etcd's bridge.</summary>
internal enum ConnectionFault
{
    None,
    ImmediateClose,
    Blackhole,
    TimeClose,
    WriteRemoteOnly,
    ReadRemoteOnly,
    RandomBlackhole,
    CorruptSend,
    CorruptReceive,
    Delay,
}
