using System.Collections.Concurrent;
using Divvy.Entities;

namespace Divvy.Exploration.Theater;

public sealed class Booking(Outside outside, ConcurrentDictionary<string, string> addresses) : Entity<BookingState>
{
    private static readonly ConcurrentDictionary<string, string> sharedAddresses = [];

    public void Place(string address, int seats)
    {
        State = new() { Address = address, Seats = seats, Status = "placed" };
        FindAddresses()?[Key] = address;
        Send<Show>("hamlet").Take(seats);
        var charge = Run<Providers>().Charge(seats * 100).Then(Paid);
        if (!outside.Has(Mistake.NoFailureHandler)) // NoFailureHandler
            charge.OnFailure(Failed);
    }

    public void Paid()
    {
        State = State with { Status = "paid" };
        var address = FindAddresses()?[Key] ?? State.Address; // StateInSingleton
        if (outside.Has(Mistake.MailInTurn))
            outside.Mail(Guid.NewGuid(), address); // MailInTurn
        else
            Run<Providers>().Mail(address);
    }

    public void Failed(FinalFailure failure)
    {
        State = State with { Status = "failed" };
        if (!outside.Has(Mistake.SeatsNotReleased))
            Send<Show>("hamlet").Take(-State.Seats); // SeatsNotReleased
        if (failure.MayHaveRun && !outside.Has(Mistake.MissingRefund))
            Run<Providers>().Refund(failure.EffectId); // MissingRefund
    }

    [ReadOnly]
    public string Status() => State.Status;

    [Awaitable]
    public string? Outcome() => State.Status is "paid" or "failed" ? State.Status : null;

    private ConcurrentDictionary<string, string>? FindAddresses()
    {
        if (outside.Has(Mistake.StateInStaticField))
            return sharedAddresses;
        return outside.Has(Mistake.StateInSingleton) ? addresses : null;
    }
}
