namespace Divvy.Coordination.History.Views;

/// <summary>What happened in a namespace. Lists begin with the newest entry.</summary>
/// <param name="Since">When the history of this server begins.</param>
/// <param name="Failing">What fails now.</param>
/// <param name="Gone">The instances whose sessions have ended.</param>
/// <param name="LostMembers">The members of the store that were away.</param>
/// <param name="Marks">All events, including the above.</param>
internal sealed record HistoryView(
    DateTimeOffset Since,
    IReadOnlyList<FailingView> Failing,
    IReadOnlyList<GoneInstanceView> Gone,
    IReadOnlyList<LostMemberView> LostMembers,
    IReadOnlyList<MarkView> Marks);
