using Divvy.Entities;

namespace Divvy.Cli.Tests.Values;

public enum TicketStatus
{
    Open,
    Paid,
}

public enum LaterTicketStatus
{
    Open,
    Paying,
    Paid,
}

public sealed class TicketState<TStatus>
{
    public TStatus? Status { get; set; }
}

public sealed class Ticket : Entity<TicketState<TicketStatus>>
{
    public void Pay()
    {
        State.Status = TicketStatus.Paid;
        Schedule<Ticket>("reminder", TimeSpan.FromDays(1)).Remind();
    }

    public void Remind() => State.Status = TicketStatus.Open;

    [ReadOnly]
    public string Show(int width) => $"{State.Status}".PadRight(width);
}

/// <summary>The next version, with a member inserted into its enum.</summary>
[EntityName(nameof(Ticket))]
public sealed class LaterTicket : Entity<TicketState<LaterTicketStatus>>
{
    public void Pay() => State.Status = LaterTicketStatus.Paid;

    public void Remind() => State.Status = LaterTicketStatus.Open;

    [ReadOnly]
    public string Show(int width) => $"{State.Status}".PadRight(width);
}

/// <summary>The class under another name.</summary>
public sealed class Pass : Entity<TicketState<TicketStatus>>
{
    public void Pay() => State.Status = TicketStatus.Paid;
}
