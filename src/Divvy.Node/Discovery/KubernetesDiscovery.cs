using System.Collections.Concurrent;
using k8s;
using k8s.Models;

namespace Divvy.Node.Discovery;

/// <summary>The pods that a label selector finds, ready or not: listed, then watched, and listed again when the watch
/// has ended for whatever reason.</summary>
internal sealed class KubernetesDiscovery(string selector, KubernetesClientConfiguration configuration)
    : INodeDiscovery, IAsyncDisposable
{
    /// <summary>A connection that died without a word looks like a quiet one.</summary>
    private static readonly TimeSpan watchFor = TimeSpan.FromMinutes(2);

    private readonly Kubernetes client = new(configuration);
    private readonly string space = configuration.Namespace ?? "default";
    private readonly ConcurrentDictionary<string, string> pods = [];
    private readonly CancellationTokenSource stopping = new();
    private Task watching = Task.CompletedTask;

    public async ValueTask<IReadOnlyList<string>> FindAsync(CancellationToken cancellationToken)
    {
        if (watching.IsCompleted)
        {
            await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var list = await client.CoreV1.ListNamespacedPodAsync(
                space, labelSelector: selector, cancellationToken: cancellationToken);
            pods.Clear();
            foreach (var pod in list.Items)
                Note(WatchEventType.Added, pod);
            watching = WatchAsync(list.Metadata.ResourceVersion);
        }

        return [.. pods.Values.Order(StringComparer.Ordinal)];
    }

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        client.Dispose();
    }

    private async Task WatchAsync(string version)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token);
        limit.CancelAfter(watchFor);
        var changes = client.CoreV1.WatchListNamespacedPodAsync(
            space, labelSelector: selector, resourceVersion: version, cancellationToken: limit.Token);
        await foreach (var (type, pod) in changes)
        {
            if (type == WatchEventType.Error)
                return;
            Note(type, pod);
        }
    }

    private void Note(WatchEventType type, V1Pod pod)
    {
        if (type != WatchEventType.Deleted && pod.Status is { PodIP.Length: > 0, Phase: not ("Succeeded" or "Failed") })
            pods[pod.Metadata.Name] = pod.Status.PodIP;
        else
            pods.TryRemove(pod.Metadata.Name, out _);
    }
}
