using Divvy.Access.Roles;
using Divvy.Access.Text;
using Divvy.Client.Etcd;
using Microsoft.Extensions.Logging;

namespace Divvy.Access.Audit;

/// <summary>Records actions in the log and, if there is one, in the store. Logins and denied requests need no role, so
/// they are only logged; otherwise they could displace real actions. Thread-safe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class AuditLog(string server, AuditStore? store, TimeProvider time, ILogger<AuditLog> logger)
{
    internal const int MaxTextLength = 1024;

    /// <summary>Lines about denied requests in a minute; the rest is counted.</summary>
    private const int MaxDenials = 60;

    private static readonly TimeSpan StoreTimeout = TimeSpan.FromSeconds(2);

    private readonly ILogger logger = logger.Escaped();
    private readonly Lock gate = new();
    private long countedSince = time.GetTimestamp();
    private long denials;

    /// <summary>Authorizes an action against a rule, runs it and records it.</summary>
    /// <exception cref="AccessDeniedException">The caller lacks the role.</exception>
    public async Task<T> DoAsync<T>(Caller caller, AccessRule rule, string? space, string detail, Func<Task<T>> act)
    {
        var verb = rule.Verb ?? throw new ArgumentException("the rule names no action", nameof(rule));
        if (!caller.May(rule, space))
            Denied(caller, $"{verb} {detail}", $"needs the role {new Grant(rule.Role!.Value, space)}");
        caller.Demand(rule, space);
        var isDone = false;
        try
        {
            var result = await act().ConfigureAwait(false);
            isDone = true;
            return result;
        }
        finally
        {
            await RecordAsync(caller, verb, space, detail, isDone).ConfigureAwait(false);
        }
    }

    internal async Task RecordAsync(Caller caller, string verb, string? space, string detail, bool isDone)
    {
        var entry = new AuditEntry(
            time.GetUtcNow(), caller.Name, caller.Address, server, space is null ? null : Cut(space), verb, Cut(detail),
            isDone ? "done" : "failed");
        Log(caller, $"{verb} {entry.Detail}".Trim() + (space is null ? "" : $" in {space}"), entry.Outcome);
        if (store is null)
            return;
        using var late = new CancellationTokenSource(StoreTimeout, time);
        try
        {
            await store.AddAsync(entry, late.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is EtcdException or OperationCanceledException)
        {
            NotStored(logger, failure.Message);
        }
    }

    internal void Denied(Caller caller, string action, string cause)
    {
        lock (gate)
        {
            if (time.GetElapsedTime(countedSince) >= TimeSpan.FromMinutes(1))
            {
                if (denials > MaxDenials)
                    MoreDenied(logger, denials - MaxDenials);
                (countedSince, denials) = (time.GetTimestamp(), 0);
            }
            if (++denials > MaxDenials)
                return;
        }
        Log(caller, action, $"denied: {cause}");
    }

    internal void Log(Caller caller, string action, string outcome) =>
        Line(logger, Shown(caller.Name), caller.Address, Shown(action), Shown(outcome));

    private static string Shown(string text) => SafeText.Visible(Cut(text));

    private static string Cut(string text) => text.Length <= MaxTextLength ? text : text[..MaxTextLength] + "...";

    [LoggerMessage(LogLevel.Information, "Audit: {User} at {Address}: {Action}: {Outcome}")]
    private static partial void Line(ILogger logger, string user, string address, string action, string outcome);

    [LoggerMessage(LogLevel.Warning, "Audit: {Count} more requests were denied")]
    private static partial void MoreDenied(ILogger logger, long count);

    [LoggerMessage(LogLevel.Warning, "Audit: the last entry may be missing in the store: {Cause}")]
    private static partial void NotStored(ILogger logger, string cause);
}
