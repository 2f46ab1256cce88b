using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace Divvy.Client.Hosting;

/// <summary>The namespaces that an application hosts, in the order of registration. Each has its services under its
/// name as the key. Changed only while services are registered.</summary>
internal sealed class HostedNamespaces
{
    private readonly List<string> names = [];
    private readonly Dictionary<Type, List<string>> offered = [];

    public IReadOnlyList<string> Names => names;

    public static HostedNamespaces Of(IServiceCollection services)
    {
        services.TryAddSingleton(new HostedNamespaces());
        return (HostedNamespaces)services.First(service => service.ServiceType == typeof(HostedNamespaces))
            .ImplementationInstance!;
    }

    /// <summary>The hosts of <c>AddShardHost</c>, or else the one that the application has added itself.</summary>
    /// <exception cref="InvalidOperationException">There is none.</exception>
    public static ShardHost[] HostsOf(IServiceProvider provider) =>
        provider.GetService<HostedNamespaces>() is { names: [_, ..] names }
            ? [.. names.Select(provider.GetRequiredKeyedService<ShardHost>)]
            : [provider.GetRequiredService<ShardHost>()];

    /// <summary>Their namespaces; empty if there is no host.</summary>
    public static IReadOnlyList<string> NamesOf(IServiceProvider provider) =>
        provider.GetService<HostedNamespaces>() is { names: [_, ..] names } ? names
        : provider.GetService<ShardHost>() is { } host ? [host.Namespace]
        : [];

    /// <summary>Null: the application does not host the namespace.</summary>
    public static ShardHost? HostOf(IServiceProvider provider, string name) =>
        NamesOf(provider).Contains(name)
            ? provider.GetKeyedService<ShardHost>(name) ?? provider.GetRequiredService<ShardHost>()
            : null;

    /// <summary>The namespace that something is for.</summary>
    /// <param name="provider">The application's services.</param>
    /// <param name="name">The namespace that it names; null: the only one.</param>
    /// <param name="subject">What it is, for the error.</param>
    /// <param name="remedy">How it names a namespace, for the error.</param>
    /// <exception cref="InvalidOperationException">There is no such namespace, or there are several.</exception>
    public static string Resolve(IServiceProvider provider, string? name, string? subject, string remedy) =>
        (NamesOf(provider), name) switch
        {
            ([], _) => throw new InvalidOperationException($"{subject} needs a shard host: call AddShardHost, too"),
            ([var only], null) => only,
            (var all, null) => throw new InvalidOperationException(
                $"{subject} names no namespace, but the application hosts {Join(all)}: use {remedy}"),
            (var all, _) => all.Contains(name) ? name : throw new InvalidOperationException(
                $"{subject} is for namespace '{name}', but the application only hosts {Join(all)}"),
        };

    /// <summary>False: it was added before.</summary>
    public bool Add(string name)
    {
        if (names.Contains(name))
            return false;
        names.Add(name);
        return true;
    }

    /// <summary>The options of a namespace. Those of the first are also <see cref="IOptions{TOptions}"/>.</summary>
    public TOptions OptionsOf<TOptions>(IServiceProvider provider, string name)
        where TOptions : class, new() => name == names[0]
        ? provider.GetRequiredService<IOptions<TOptions>>().Value
        : provider.GetRequiredService<IOptionsMonitor<TOptions>>().Get(name);

    /// <summary>Makes a keyed service available without its key, unless several hosted namespaces have one.</summary>
    public void AddDefault<TService>(IServiceCollection services, string name)
        where TService : class
    {
        offered.TryAdd(typeof(TService), []);
        offered[typeof(TService)].Add(name);
        services.TryAddSingleton(provider => FindAmbiguity(typeof(TService)) is { } error
            ? throw new InvalidOperationException(error)
            : provider.GetRequiredKeyedService<TService>(name));
    }

    /// <summary>Why a service cannot be resolved without a key; null: it can, or it is not Divvy's.</summary>
    public string? FindAmbiguity(Type service) =>
        names.Intersect(offered.GetValueOrDefault(service) ?? []).ToList() is [var first, _, ..] all
            ? $"There is a {service.Name} for each of {Join(all)}: ask for"
                + $" [FromKeyedServices(\"{first}\")] {service.Name}"
            : null;

    private static string Join(IEnumerable<string> all) => string.Join(" and ", all.Select(name => $"'{name}'"));
}
