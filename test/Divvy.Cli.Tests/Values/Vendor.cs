using System.Collections.Concurrent;
using Divvy.Entities;

namespace Divvy.Cli.Tests.Values;

/// <summary>What the vendors of a test have in common.</summary>
public sealed class Market
{
    public ConcurrentQueue<string> Mails { get; } = [];

    public TaskCompletionSource Entered { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Its result says whether the waiting attempt succeeds. All later ones do.</summary>
    public TaskCompletionSource<bool> MayLeave { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}

public sealed class VendorState
{
    public List<string> Notes { get; set; } = [];

    public List<FinalFailure> Failures { get; set; } = [];

    public int Flyers { get; set; }
}

/// <summary>It notes each message and timer that runs, and each failure handler.</summary>
public sealed class Vendor(Market market, EntityClient entities) : Entity<VendorState>
{
    public void Offer(string to, string note) => Send<Vendor>(to).OnFailure(Undo).Take(note);

    public void Greet(string to, string note) => Send<Vendor>(to).Hear(note);

    public void Advertise(string to, int count)
    {
        for (var index = 0; index < count; index++)
            Send<Vendor>(to).Flyer();
        Greet(to, "last");
    }

    public Guid Bill(string note) => Run<VendorMail>().Invoice(note).OnFailure(Undo).Id;

    public void Thank(string note) => Run<VendorMail>().Thanks(note);

    public void Plan(string note, DateTimeOffset at) => Schedule<Vendor>(note, at).OnFailure(Undo).Take(note);

    public void Repeat(string note, TimeSpan interval) =>
        Schedule<Vendor>("repeat", Recurrence.Every(interval, MissedOccurrences.FireAll)).Tick(note);

    [RetryPolicy(For = "1h", FirstDelay = "100ms", MaxDelay = "100ms")]
    public async Task Take(string note)
    {
        if (note is "half" or "begun")
            await entities.Get<Vendor>("bank").HearAsync("fee");
        if (note == "half")
            throw new IOException("It is down.");
        if (note is "slow" or "begun" && market.Entered.TrySetResult() && !await market.MayLeave.Task)
            throw new IOException("It is down.");
        State.Notes.Add(note);
    }

    public void Hear(string note) => State.Notes.Add(note);

    public void Tick(string note) => State.Notes.Add($"{note} {DueAt!.Value.ToUnixTimeMilliseconds()}");

    public void Flyer() => State.Flyers++;

    public void Undo(FinalFailure failure, string note)
    {
        State.Notes.Add($"undo {note}");
        State.Failures.Add(failure);
    }

    [ReadOnly]
    public VendorState Show() => State;
}

public sealed class VendorMail(Market market) : Effect
{
    public void Invoice(string note) => market.Mails.Enqueue(note);

    public void Thanks(string note) => market.Mails.Enqueue(note);
}
