namespace Divvy.Node.Clustering;

/// <summary>One change of members.</summary>
/// <param name="Action">What is done.</param>
/// <param name="Member">To whom, with the address that it is to have.</param>
/// <param name="Reason">Why, for people.</param>
internal sealed record PilotStep(PilotAction Action, ClusterMember Member, string Reason);

internal enum PilotAction
{
    Add,
    Promote,
    Demote,
    Remove,
    Relocate,
    MakeLeader,
}
