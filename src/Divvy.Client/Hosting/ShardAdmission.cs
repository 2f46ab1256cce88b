using Divvy.Client.Framing;
using Divvy.Client.Metering;
using Divvy.Core.Hosting;
using Divvy.Core.Identity;

namespace Divvy.Client.Hosting;

/// <summary>The result of admitting a request. A served request holds its shard until this object is disposed, so
/// dispose it after the response is sent. Thread-safe.</summary>
public sealed class ShardAdmission : IDisposable, IAdmittedRequest
{
    private readonly HostShell? shell;
    private readonly AdmitResult result;
    private readonly ShardMeter? meter;
    private readonly Departure? departure;
    private readonly CancellationTokenRegistration eviction;
    private readonly TrafficMeter? traffic;
    private readonly long enteredAt;
    private volatile bool isEvicted;
    private bool hasFailed;
    private int left;

    internal ShardAdmission(
        HostShell? shell,
        ShardId shard,
        in AdmitResult result,
        ShardMeter? meter = null,
        Departure? departure = null,
        TrafficMeter? traffic = null)
    {
        this.shell = shell;
        this.result = result;
        this.meter = meter;
        this.departure = departure;
        this.traffic = traffic;
        enteredAt = meter?.Enter() ?? 0;
        Shard = shard;
        // A standby's reads have no departure to wait for.
        Leaving = departure?.Leaving ?? new CancellationToken(canceled: true);
        if (departure is not null)
            eviction = departure.Evicted.UnsafeRegister(static state => ((ShardAdmission)state!).Evict(), this);
    }

    public ShardId Shard { get; }

    /// <summary>The final outcome: serve, forward, misdirected, fenced or overloaded.</summary>
    public AdmitKind Kind => result.Kind;

    public bool IsServed => Kind == AdmitKind.Serve;

    /// <summary>The request has ended.</summary>
    internal bool HasLeft => Volatile.Read(ref left) != 0;

    /// <summary>Served by a standby, beside the owner.</summary>
    internal bool IsReplica { get; init; }

    /// <summary>The fencing token for a served request's writes; otherwise, the newest known generation.</summary>
    public Generation Generation => IsServed ? result.Admission.Generation : result.Generation;

    /// <summary>The newest revision of the shard's record known here.</summary>
    public Revision Revision => IsServed ? result.Admission.Revision : result.Revision;

    /// <summary>The instance to forward to or, for a misdirected request, the last known owner.</summary>
    public SessionRef? Owner => result.Owner;

    public string? OwnerAddress => result.OwnerAddress;

    /// <summary>The address that a router may learn (R28).</summary>
    internal string? HintedAddress => result.IsBusy ? null : OwnerAddress;

    /// <summary>For a served request, cancelled when the shard is lost or a move has waited for the request for
    /// <see cref="ShardHostOptions.MoveGracePeriod"/>.</summary>
    public CancellationToken OwnershipEnded =>
        departure?.OverdueOr(shell!.Tenures, result.Admission.Tenure) ?? TenureEnded;

    /// <summary>Served: a move has waited for this request for as long as it may.</summary>
    internal bool IsOverdue => departure?.IsOverdue == true;

    /// <summary>Served: cancelled when the shard is to move away.</summary>
    internal CancellationToken Leaving { get; }

    /// <summary>Served: cancelled when the shard is lost.</summary>
    internal CancellationToken TenureEnded =>
        shell?.Tenures.TokenOf(result.Admission.Tenure) ?? new CancellationToken(canceled: true);

    /// <summary>Whether the shard was owned throughout, so the response may be sent. Call it just before
    /// sending.</summary>
    public bool MayRelease() =>
        shell is not null && !isEvicted && !IsOverdue && result.Admission.MayRelease(shell.NowMs);

    public void Dispose()
    {
        if (IsServed && shell is not null && Interlocked.Exchange(ref left, 1) == 0)
        {
            eviction.Unregister();
            if (meter?.Leave() is { } leftAt && traffic is not null)
                meter.CounterIn(traffic, Shard).Record(leftAt - enteredAt, hasFailed);
            shell.Leave(Shard, result.Admission);
        }
    }

    /// <summary>The shard no longer waits for the request, and nothing more of its response may leave (R29).</summary>
    internal void Evict()
    {
        isEvicted = true;
        Dispose();
    }

    /// <summary>Counts the request as an error. Call it before the admission is disposed.</summary>
    internal void NoteFailure() => hasFailed = true;

    /// <summary>The key the request is for.</summary>
    internal void Note(string key) => meter?.Note(key);
}
