using Divvy.Entities;

namespace Divvy.Exploration.Theater;

/// <summary>Passes the bank's webhooks on as messages.</summary>
public sealed class Inbox : Entity
{
    public void Accept(string member, Guid debit) => Send<Membership>(member).Confirm(debit);
}
