namespace Divvy.Cli.Serving.EtcdFlags;

/// <summary>The value of an option, and the flag or variable that it came from.</summary>
/// <param name="Value">Null: the option's default was asked for.</param>
/// <param name="Source">As it was typed, for messages.</param>
/// <param name="IsEtcds">It came by a name that only etcd has, and so has etcd's form.</param>
internal sealed record Setting(string? Value, string Source, bool IsEtcds);
