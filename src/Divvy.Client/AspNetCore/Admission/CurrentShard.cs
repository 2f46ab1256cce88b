using Divvy.Client.Hosting;

namespace Divvy.Client.AspNetCore.Admission;

/// <summary>What a request's services know of its shard: set when the request is let in, read by whoever asks for a
/// <see cref="AspNetCore.Shard"/> or a <see cref="ShardContext"/>. One a request.</summary>
internal sealed class CurrentShard
{
    private ShardHost? host;
    private ShardAdmission? admission;

    /// <summary>The key of the request.</summary>
    public string? Key { get; set; }

    public Shard Shard => admission is null ? throw Missing(nameof(Shard)) : new Shard(host!, admission, Key);

    public ShardContext Context => admission is null ? throw Missing(nameof(ShardContext)) : host!.ContextOf(admission);

    public void Enter(ShardHost enteredHost, ShardAdmission given, string? requestKey) =>
        (host, admission, Key) = (enteredHost, given, requestKey);

    private static InvalidOperationException Missing(string type) => new(
        $"a {type} was requested outside a shard: the endpoint needs RequireShard(...) or [RequireShard]");
}
