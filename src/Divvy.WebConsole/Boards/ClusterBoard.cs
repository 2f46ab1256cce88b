using System.Collections.Concurrent;
using Divvy.Access.Roles;
using Divvy.Coordination.Admin;
using Divvy.Coordination.Safety;
using Divvy.WebConsole.Metrics;

namespace Divvy.WebConsole.Boards;

/// <summary>All that pages and exports read, and the one place that keeps a caller to its namespaces. Thread-safe.
/// </summary>
internal sealed class ClusterBoard : IDisposable
{
    private readonly ConcurrentDictionary<string, NamespaceBoard> boards = new(StringComparer.Ordinal);
    private readonly MemberScraper scraper;
    private readonly SharedView<StoreDigest> store;

    public ClusterBoard(AdminServices services, MemberSource source)
    {
        (Services, scraper) = (services, new MemberScraper(source));
        StoreFacts = new(services.Time, static () => TimeSpan.FromSeconds(1.9), async before =>
        {
            var facts = await new SafetyAdmin(services).ProbeAsync(CancellationToken.None);
            // Members' metrics are wanted most when the store cannot even name them.
            return facts.Members.Count > 0 ? facts : facts with { Members = before?.Members ?? [] };
        });
        store = new(services.Time, static () => TimeSpan.FromSeconds(2.9), async before =>
        {
            var members = (await StoreFacts.GetAsync()).Members;
            return new StoreDigest(members, await scraper.ReadAsync(members), before, services.Time.GetUtcNow());
        });
    }

    public AdminServices Services { get; }

    public SharedView<StoreFacts> StoreFacts { get; }

    public IReadOnlyList<string> NamesFor(Caller caller)
    {
        var snapshot = Services.Mirror.Current;
        foreach (var gone in boards.Keys.Where(name => snapshot.Find(name) is null))
            boards.TryRemove(gone, out _);
        return [.. snapshot.Names.Where(name => caller.May(AccessRole.Monitor, name))];
    }

    /// <exception cref="AccessDeniedException">The caller may not view it.</exception>
    /// <exception cref="AdminException">There is none of that name.</exception>
    public NamespaceBoard Open(Caller caller, string? name)
    {
        if (string.IsNullOrEmpty(name))
            throw AdminException.NotFound("there is no namespace to show yet");
        caller.Demand(AccessRule.View, name);
        return Services.Mirror.Current.Find(name) is null
            ? throw AdminException.NotFound($"there is no namespace '{name}'")
            : boards.GetOrAdd(name, _ => new NamespaceBoard(name, Services));
    }

    /// <exception cref="AccessDeniedException">The caller may not view all namespaces.</exception>
    public Task<StoreDigest> ReadStoreAsync(Caller caller)
    {
        caller.Demand(AccessRule.View, null);
        return store.GetAsync();
    }

    /// <summary>For a page that has opened the namespace.</summary>
    public int ColourOf(string? name, string instance) =>
        boards.GetValueOrDefault(name ?? "")?.Colours.Of(instance) ?? 0;

    public void Void(string? name) => boards.GetValueOrDefault(name ?? "")?.Void();

    public void Dispose() => scraper.Dispose();
}
