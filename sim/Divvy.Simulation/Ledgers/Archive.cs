using Divvy.Entities;

namespace Divvy.Simulation.Ledgers;

/// <summary>An entity whose state says what its collection and its timers must be. It is deleted now and then, and
/// expires in a long outage. It reports a fault with a message, because only a turn that commits counts.</summary>
[ExpiresAfter("3s")]
internal sealed class Archive : Entity<ArchiveState>
{
    public static readonly string[] Keys = ["x", "y"];

    /// <summary>Two of them fill a page.</summary>
    private static readonly string Padding = new('.', 600);

    private EntityDictionary<int, string> Items => GetDictionary<int, string>("items");

    public async Task Put(int[] keys, int operation, bool fails)
    {
        await CheckAsync();
        foreach (var key in keys)
            await Items.SetAsync(key, $"{State.Items[key] = operation}{Padding}");
        if (fails)
            throw new InvalidDataException("It was told to fail.");
    }

    public async Task Remove(int[] keys)
    {
        await CheckAsync();
        foreach (var key in keys.Where(State.Items.Remove))
            await Items.RemoveAsync(key);
    }

    public async Task Clear()
    {
        await CheckAsync();
        State.Items.Clear();
        await Items.ClearAsync();
    }

    /// <summary>Its timers take more than one transaction to delete.</summary>
    public void Arm()
    {
        for (var count = 0; count < 60 && State.Timers < 120; count++)
            Schedule<Archive>($"{State.Timers++}", TimeSpan.FromDays(1)).Arm();
    }

    public async Task Drop()
    {
        await CheckAsync();
        DeleteEntity();
    }

    private async Task CheckAsync()
    {
        var expected = State.Items.OrderBy(one => one.Key).Select(one => KeyValuePair.Create(one.Key, $"{one.Value}{Padding}"));
        if (!expected.SequenceEqual(await Items.ToListAsync()) || await Items.CountAsync() != State.Items.Count)
            Complain($"collections: the items of {Key} are not those that were stored with its state");
        if (GetTimers().Count is var timers && timers != State.Timers)
            Complain($"deletion: {Key} has {timers} timers, and its state knows {State.Timers}");
    }

    private void Complain(string fault) => Send<Ledger>(LedgerBook.Keys[0]).Complain(fault);
}
