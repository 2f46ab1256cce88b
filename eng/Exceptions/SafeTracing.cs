using System.Diagnostics;

namespace Divvy;

// Starts and stops spans. The application's listeners run inside these calls, and what they throw is reported.
[Microsoft.CodeAnalysis.Embedded]
internal static class SafeTracing
{
    private const string Place = "An ActivityListener";

    public static Activity? StartSafely(
        this ActivitySource source,
        string name,
        ActivityKind kind,
        string? parentId = null,
        ActivityContext parent = default)
    {
        var before = Activity.Current;
        try
        {
            return parentId is null
                ? source.StartActivity(name, kind, parent)
                : source.StartActivity(name, kind, parentId);
        }
        catch (Exception failure)
        {
            Activity.Current = before;
            ContainedFailures.Report(Place, failure);
            return null;
        }
    }

    public static void StopSafely(this Activity span)
    {
        try
        {
            span.Dispose();
        }
        catch (Exception failure)
        {
            Activity.Current = span.Parent;
            ContainedFailures.Report(Place, failure);
        }
    }

    // Takes the place of the span in a using statement.
    public static Scope StopOnExit(this Activity? span) => new(span);

    public readonly struct Scope(Activity? span) : IDisposable
    {
        public void Dispose() => span?.StopSafely();
    }
}
