using System.Collections.Concurrent;

namespace Divvy.Exploration.Theater;

/// <summary>The payment provider, the mail server and a database, which outlive every crash and recognize repeated
/// keys.</summary>
public sealed class Outside(Mistake mistake)
{
    public ConcurrentDictionary<Guid, int> Payments { get; } = [];

    public ConcurrentDictionary<Guid, string> Mails { get; } = [];

    public ConcurrentDictionary<(string Table, Guid Key), bool> Rows { get; } = [];

    /// <summary>Runs before each write to the database, as an interceptor does.</summary>
    public Action BeforeWrite { get; set; } = () => { };

    /// <summary>What the handler of a booking awaits before it responds.</summary>
    public Func<Task> AfterBooking { get; set; } = () => Task.CompletedTask;

    public int Charged => Payments.Values.Sum();

    public bool Has(Mistake planted) => mistake == planted;

    public void Charge(Guid key, int cents) => Payments.TryAdd(key, cents);

    public void Refund(Guid key, Guid charge) => Payments.TryAdd(key, -Payments.GetValueOrDefault(charge));

    public void Mail(Guid key, string address) => Mails.TryAdd(key, address);

    /// <summary>False: the row exists.</summary>
    public bool Insert(string table, Guid key)
    {
        BeforeWrite();
        return Rows.TryAdd((table, key), true);
    }

    public void Delete(string table, Guid key)
    {
        BeforeWrite();
        Rows.TryRemove((table, key), out _);
    }
}
