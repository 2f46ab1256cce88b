namespace Divvy.Coordination.History.Views;

/// <summary>A period in which a server had no contact with a member of the store.</summary>
/// <param name="Name">The member.</param>
/// <param name="Time">When the server noticed it.</param>
/// <param name="Until">When the member was back or removed. Null: it is still away.</param>
internal sealed record LostMemberView(string Name, DateTimeOffset Time, DateTimeOffset? Until);
