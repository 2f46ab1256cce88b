using Divvy.Ownership.Layout;

namespace Divvy.Coordination.Admin;

/// <summary>Pauses and resumes namespaces.</summary>
/// <remarks>An instance learns of a pause with its session or its next heartbeat, and confirms it once its writes in
/// flight have ended. So when all live instances have confirmed a pause of writes, no value changes, even if shards
/// move.</remarks>
internal sealed class PauseAdmin(AdminServices services)
{
    private const int MaxHolds = 16;
    private const int MaxMs = 3_600_000;

    private readonly NamespaceAdmin namespaces = new(services);

    /// <exception cref="AdminException">400: the duration is invalid. 409: the pause to renew has ended.</exception>
    public async Task<PauseView> PauseAsync(string name, PauseRequest request, CancellationToken cancellationToken)
    {
        if (request.ForMs is < 1 or > MaxMs)
            throw AdminException.BadRequest($"forMs is {request.ForMs}; it must be 1 to {MaxMs}");
        var untilMs = services.Time.GetUtcNow().ToUnixTimeMilliseconds() + request.ForMs;
        PauseHold hold = null!;
        await UpdateAsync(name, holds =>
        {
            var named = request.Id is { } id ? Find(name, holds, id) : null;
            var replaced = untilMs is null ? holds.Find(other => other.UntilMs is null) : null;
            var keepsWrites = named is null && replaced is { Writes: true };
            hold = named is not null && named != replaced
                ? named with { UntilMs = untilMs }
                : new(services.Mirror.Current.Revision.Value, request.Writes || keepsWrites, untilMs);
            holds.RemoveAll(other => other.Id == hold.Id || (other.UntilMs is null && untilMs is null));
            if (holds.Count >= MaxHolds)
                throw AdminException.Conflict($"{name} has {MaxHolds} pauses already: wait until one has ended");
            holds.Add(hold);
        }, cancellationToken).ConfigureAwait(false);
        return Get(name, hold.Id);
    }

    /// <exception cref="AdminException">409: the pause has ended.</exception>
    public PauseView Get(string name, long id)
    {
        var space = services.Find(name);
        var hold = Find(name, space.Config!.PausesAt(services.Time.GetUtcNow()), id);
        var waiting = space.Instances.Values.Where(instance => instance.Record.Paused < id);
        return new(id, PauseView.WordOf([hold])!, [.. waiting.Select(instance => instance.Ref.Instance.Value)]);
    }

    /// <summary>Ends one pause, or for null the one without an end.</summary>
    public Task<NamespaceView> ResumeAsync(string name, long? id, CancellationToken cancellationToken) => UpdateAsync(
        name, holds => holds.RemoveAll(hold => id is null ? hold.UntilMs is null : hold.Id == id), cancellationToken);

    private static PauseHold Find(string name, List<PauseHold> holds, long id) =>
        holds.Find(hold => hold.Id == id) ?? throw AdminException.Conflict($"the pause {id} of {name} has ended");

    private Task<NamespaceView> UpdateAsync(
        string name, Action<List<PauseHold>> change, CancellationToken cancellationToken) => namespaces.UpdateAsync(
        name,
        config =>
        {
            var holds = config.PausesAt(services.Time.GetUtcNow());
            change(holds);
            return config with { Pauses = holds.Count > 0 ? holds : null };
        },
        cancellationToken);
}
