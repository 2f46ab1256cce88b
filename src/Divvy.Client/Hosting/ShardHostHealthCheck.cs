using Divvy.Core.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Divvy.Client.Hosting;

/// <summary>Whether the hosts do what they are there for, and if not, why. The worst result counts.</summary>
internal sealed class ShardHostHealthCheck(params ShardHost[] hosts) : IHealthCheck
{
    private const int ShardsNamed = 3;

    /// <summary>Within which a new instance gets its first shard, if there is one for it.</summary>
    private static readonly TimeSpan firstShardWithin = TimeSpan.FromSeconds(5);

    /// <summary>An instance that failed is tried again at least this often while there is a shard for it.</summary>
    private static readonly TimeSpan triedAgainWithin = TimeSpan.FromSeconds(90);

    public static HealthCheckRegistration Describe(string name, HealthStatus failure, IEnumerable<string>? tags) =>
        new(name, services => new ShardHostHealthCheck(HostedNamespaces.HostsOf(services)), failure, tags ?? ["ready"]);

    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        foreach (var host in hosts)
            host.Probes.Note(context.Registration.FailureStatus);
        var results = Array.ConvertAll(hosts, host => Check(host, context.Registration.FailureStatus));
        var descriptions = results.Zip(hosts, (result, host) => result.Description + ProgressOf(host));
        return Task.FromResult(
            new HealthCheckResult(results.Min(result => result.Status), string.Join(". ", descriptions)));
    }

    private static string ProgressOf(ShardHost host) => string.Concat(host.Reporter.Progress.Describe()
        .Take(ShardsNamed).Select(load => $"; loading shard {load.Shard}: {load.Status}"));

    private static HealthCheckResult Check(ShardHost host, HealthStatus failureStatus)
    {
        if (Absence(host) is { } reason)
            return new HealthCheckResult(failureStatus, reason);
        if (host.Options.Node?.MemberLag is { } lag)
            return new HealthCheckResult(failureStatus, $"{host.InstanceId} is not ready: {lag}");
        // Not a failure: the database fails for all instances alike, and they still serve what is in memory.
        if (host.Options.Store?.DatabaseProblem is { } problem)
            return HealthCheckResult.Degraded($"{host.InstanceId} cannot use its database: {problem}");
        var owned = host.Shards.Where(shard => shard.Role == ShardRole.Active).ToList();
        var missing = owned.Where(shard => shard.Held != HeldState.Added).ToList();
        return missing.Count == 0
            ? HealthCheckResult.Healthy($"{host.InstanceId} serves {owned.Count} shards of {host.Namespace}")
            : HealthCheckResult.Degraded(
                $"{host.InstanceId} does not serve {missing.Count} of its {owned.Count} shards of {host.Namespace}: "
                    + string.Join("; ", missing.Take(ShardsNamed).Select(Describe)));
    }

    /// <summary>Why the host serves nothing, or soon will not; null: it serves.</summary>
    private static string? Absence(ShardHost host)
    {
        if (host.Options.Node?.StoreProblem is { } problem)
            return $"{host.InstanceId} cannot write: {problem}";
        if (!host.HasSession)
            return $"{host.InstanceId} is not registered in {host.Namespace}: "
                + (host.RegistrationProblem ?? "no server has responded");
        if (host.Options.Store?.DatabaseRejection is { } rejection)
            return $"{host.InstanceId} cannot use its database: {rejection}";
        if (host.Options.Store?.ShapeRejection is { } changes)
            return $"{host.InstanceId} serves no shard of {host.Namespace}. {changes}";
        if (host.IsDraining)
            return $"{host.InstanceId} is moving its shards of {host.Namespace} away";
        return Idleness(host) is { } idle ? $"{host.InstanceId} serves no shard of {host.Namespace}: {idle}" : null;
    }

    /// <summary>Why the host serves no shard although there are some for it; null: there are none, or it serves. A
    /// deployment that waits for this stops at the first instance that cannot work.</summary>
    private static string? Idleness(ShardHost host)
    {
        var shards = host.Shards;
        if (shards.Any(shard => shard is { Role: ShardRole.Active or ShardRole.Yielding, Held: HeldState.Added }))
            return null;
        if (host.LoadProblem is { } problem && problem.Age < triedAgainWithin)
            return problem.Error;
        var isToServe = shards.Any(shard => shard.Role is ShardRole.Preparing or ShardRole.Prepared
            or ShardRole.Activating or ShardRole.Active);
        if (isToServe || host.Age < firstShardWithin)
            return "it is waiting for the first one";
        return host.Options.Store?.AwaitsShapes == true ? "it has not checked the stored shapes yet" : null;
    }

    private static string Describe(HostedShardView shard) =>
        shard.Failures > 0 ? $"{shard.Shard} failed {shard.Failures} times, {shard.Error}" : $"{shard.Shard} loading";
}
