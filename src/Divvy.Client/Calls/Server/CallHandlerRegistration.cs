using Divvy.Client.Hosting;

namespace Divvy.Client.Calls.Server;

/// <summary>One kind of call that the application handles.</summary>
/// <param name="Namespace">Null: the only hosted one.</param>
/// <param name="Name">The handler or the request type, for errors.</param>
/// <param name="Create">Creates the method.</param>
internal sealed record CallHandlerRegistration(
    string? Namespace, string Name, Func<IServiceProvider, CallMethod> Create)
{
    /// <exception cref="InvalidOperationException">The namespace is ambiguous, or not hosted.</exception>
    public string ResolveNamespace(IServiceProvider provider) => HostedNamespaces.Resolve(
        provider, Namespace, $"AddShardCallHandler for {Name}", "AddShardCallHandler<...>(\"namespace\")");
}
