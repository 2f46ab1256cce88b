using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace Divvy.EntityFrameworkCore;

/// <summary>Finds the navigations that a mapping uses although they are not loaded.</summary>
/// <remarks>
/// Such a collection is empty, so removing from it would leave no trace, and loading them all would read the children
/// that the application's query leaves out on purpose. Therefore the mapping runs twice, with a <see cref="StandIn"/>
/// for each. In the trial, whose result is discarded, a collection has one null element: clearing it shows, and
/// looking at its elements throws, even behind a check for null. In the run that counts, the navigation is null, so
/// every other use of it throws. What either run has used is loaded, and the batch starts again.
/// </remarks>
internal sealed class NavigationProbe(bool isTrial)
{
    /// <summary>True if a mapping had navigations that were not loaded.</summary>
    public bool HasUnloaded { get; private set; }

    /// <summary>The paths of the navigations that must be loaded, and whether the mapping loads them lazily.</summary>
    public HashSet<(string Path, bool IsLazy)> Used { get; } = [];

    public void Run(IEnumerable<(NavigationEntry Entry, string Path)> navigations, Action map)
    {
        var unloaded = navigations.Where(one => !one.Entry.IsLoaded && !one.Entry.Metadata.IsShadowProperty())
            .Select(one => (one.Entry, one.Path, StandIn: StandIn.TryInstall(one.Entry, isNull: !isTrial))).ToList();
        if (unloaded.Count == 0)
        {
            map();
            return;
        }

        HasUnloaded = true;
        // A lazy loader would detect changes, and take the stand-ins for children.
        var tracker = unloaded[0].Entry.EntityEntry.Context.ChangeTracker;
        var detects = tracker.AutoDetectChangesEnabled;
        tracker.AutoDetectChangesEnabled = false;
        try
        {
            var hasMetNull = MeetsNull(map);
            var used = unloaded.FindAll(one => one.Entry.IsLoaded || one.StandIn is null or { IsChanged: true });
            // The exception does not tell which navigation was null.
            var needed = hasMetNull && used.Count == 0 ? unloaded : used;
            Used.UnionWith(needed.Select(one => (one.Path, one.Entry.IsLoaded)));
        }
        finally
        {
            unloaded.ForEach(one => one.StandIn?.Dispose());
            tracker.AutoDetectChangesEnabled = detects;
        }
    }

    /// <summary>A library for mapping may have wrapped the exception.</summary>
    private static bool IsAboutNull(Exception? failure) => failure is not null
        && (failure is NullReferenceException or ArgumentNullException || IsAboutNull(failure.InnerException));

    private bool MeetsNull(Action map)
    {
        try
        {
            map();
            return false;
        }
        catch (Exception failure) when (isTrial || IsAboutNull(failure))
        {
            // A failure of the mapping's own is thrown again by the run that counts.
            return IsAboutNull(failure);
        }
    }
}
