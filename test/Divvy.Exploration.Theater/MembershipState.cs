namespace Divvy.Exploration.Theater;

public sealed class MembershipState
{
    public string Status { get; set; } = "new";

    public int Months { get; set; }

    public HashSet<Guid> Debits { get; set; } = [];
}
