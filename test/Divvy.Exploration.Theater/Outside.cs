using System.Collections.Concurrent;

namespace Divvy.Exploration.Theater;

/// <summary>The payment provider and the mail server, which outlive every crash and recognize repeated keys.</summary>
public sealed class Outside(Mistake mistake)
{
    public ConcurrentDictionary<Guid, int> Payments { get; } = [];

    public ConcurrentDictionary<Guid, string> Mails { get; } = [];

    /// <summary>What the handler of a booking awaits before it responds.</summary>
    public Func<Task> AfterBooking { get; set; } = () => Task.CompletedTask;

    public int Charged => Payments.Values.Sum();

    public bool Has(Mistake planted) => mistake == planted;

    public void Charge(Guid key, int cents) => Payments.TryAdd(key, cents);

    public void Refund(Guid key, Guid charge) => Payments.TryAdd(key, -Payments.GetValueOrDefault(charge));

    public void Mail(Guid key, string address) => Mails.TryAdd(key, address);
}
