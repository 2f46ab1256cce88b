namespace Divvy.Client.Requests;

/// <summary>A caller that can keep a checkpoint of its call: this process, or a host that has sent the call directly.
/// Nobody else may see a checkpoint or supply one. The default value stands for this process.</summary>
/// <param name="Connection">Null: the caller is in this process, and shares the request with the handler.</param>
/// <param name="Number">The call's number on that connection.</param>
internal readonly record struct TrustedCaller(ICheckpointSender? Connection, uint Number);
