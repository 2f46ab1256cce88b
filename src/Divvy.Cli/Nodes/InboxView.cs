namespace Divvy.Cli.Nodes;

/// <summary>The messages of a key, and the owner that read them. It is the body of the HTTP responses.</summary>
internal sealed record InboxView(string Key, long Count, string? Last, string Node, string Shard, long Generation);
