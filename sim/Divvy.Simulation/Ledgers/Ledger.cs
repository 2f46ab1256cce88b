using Divvy.Entities;
using Microsoft.AspNetCore.Mvc;

namespace Divvy.Simulation.Ledgers;

/// <summary>An entity whose state is the history of all that took effect in it.</summary>
internal sealed class Ledger(LedgerProcess process) : Entity<LedgerState, int>
{
    /// <summary>Returns the operation's place in the history, from 1.</summary>
    public async Task<int> Add(int operation, int waitMs, bool fails)
    {
        var before = State.Applied.ToList();
        await process.DelayAsync(waitMs);
        State.Applied = [.. before, operation];
        Publish(operation);
        return fails ? throw new InvalidDataException("It was told to fail.") : State.Applied.Count;
    }

    [ReadOnly]
    public LedgerState Read() => State;

    [ReadOnly]
    public int[] Last() => [State.Applied.Count, State.Applied.LastOrDefault()];

    public void Tell(string to, int count)
    {
        for (; count > 0; count--)
            Send<Ledger>(to).Hear(Key, State.Sent[to] = State.Sent.GetValueOrDefault(to) + 1);
    }

    /// <summary>Both a message and a stream's record. It sometimes fails, and is retried.</summary>
    public void Hear(string from, int number)
    {
        if (number != State.Heard.GetValueOrDefault(from) + 1)
            State.Faults.Add($"messages: {Key} heard number {number} of {from} after {State.Heard.GetValueOrDefault(from)}");
        State.Heard[from] = number;
        if (process.IsFlaky())
            throw new InvalidDataException("It fails this time.");
    }

    public void Arm(string name, int inMs) => Schedule<Ledger>(name, State.Armed[name] = Now.AddMilliseconds(inMs)).Ring(name, State.Armed[name]);

    public void Disarm(string name)
    {
        State.Armed.Remove(name);
        CancelTimer(name);
    }

    public void Ring(string name, DateTimeOffset due)
    {
        if (!State.Armed.Remove(name, out var armed) || armed != due || Now < due)
            State.Faults.Add($"timers: {name} of {Key}, due at {due:T}, fired at {Now:T} when it was set for {armed:T}");
        if (process.IsFlaky())
            throw new InvalidDataException("It fails this time.");
    }

    /// <summary>Reads another ledger, and tells it what it has read. The call is made again if this turn runs again.</summary>
    public async Task Ask(string to, int operation, bool fails)
    {
        var other = process.Client.Get<Ledger>(to);
        var note = $"{await other.CountNotesAsync()} {NewId()}";
        await other.NoteAsync(operation, note);
        State.Asked[operation] = note;
        if (fails || (DueAt is not null && process.IsFlaky(0.3)))
            throw new InvalidDataException("It fails after its call.");
    }

    public void AskLater(string to, int operation) => Schedule<Ledger>($"ask-{operation}", TimeSpan.Zero).Ask(to, operation, false);

    public void Complain(string fault) => State.Faults.Add(fault);

    public void Note(int operation, string note) => State.Noted.Add((operation, note));

    [ReadOnly]
    public int CountNotes() => State.Noted.Count;

    /// <summary>Checks that the turn sees neither its caller nor another turn's services.</summary>
    public void Inspect([FromServices] LedgerScope scope)
    {
        if (LedgerProcess.Caller.Value is { } caller)
            State.Faults.Add($"isolation: a turn of {Key} has seen the ambient value '{caller}' of its caller");
        if (++scope.Turns > 1)
            State.Faults.Add($"isolation: a turn of {Key} has got the scoped service of another turn");
    }

    public void Order(string to) => Send<Ledger>(to).Work();

    /// <summary>A slow method that passes on its token.</summary>
    public async Task Work(CancellationToken cancellationToken)
    {
        process.Book.WorkBegun++;
        await Task.Delay(LedgerBook.WorkLasts, process.Node.Process.Clock, cancellationToken);
        State.Worked++;
    }

    /// <summary>Calls each key of the path from the one before.</summary>
    /// <exception cref="FullQueueException">The next entity's queue has rejected the call.</exception>
    public async Task Visit(string[] path)
    {
        if (path is not [var next, .. var rest])
            return;
        try
        {
            await process.Client.Get<Ledger>(next).VisitAsync(rest);
        }
        catch (EntityException rejection) when (rejection.Failure == EntityFailure.Overloaded || rejection.Is<FullQueueException>())
        {
            throw new FullQueueException(rejection);
        }
    }
}
