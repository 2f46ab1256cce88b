using Divvy.Packages.Tests.Pages;
using k8s;
using k8s.Models;

namespace Divvy.Packages.Tests.Deployments;

/// <summary>A file of deploy/kubernetes as typed objects; a field that Kubernetes does not know is an error.</summary>
internal sealed class Manifest(string name)
{
    private readonly List<object> objects = KubernetesYaml.LoadAllFromString(Page.Text($"deploy/kubernetes/{name}.yaml"), strict: true);

    public V1StatefulSet? Set => All<V1StatefulSet>().SingleOrDefault();

    public V1PodTemplateSpec Pod => Set?.Spec.Template ?? All<V1Deployment>().Single().Spec.Template;

    public V1Container Container => Pod.Spec.Containers.Single();

    /// <summary>The names that the cluster's DNS gives the pods of the set.</summary>
    public string[] Hosts =>
        [.. Enumerable.Range(0, Set!.Spec.Replicas!.Value).Select(number => $"{Set.Name()}-{number}.{Set.Spec.ServiceName}")];

    public IEnumerable<T> All<T>() => objects.OfType<T>();

    public int Port(string port) => Container.Ports.Single(one => one.Name == port).ContainerPort;

    /// <summary>Whether its policy lets a pod of the same namespace reach a port.</summary>
    public bool Admits(IDictionary<string, string> labels, string port) =>
        All<V1NetworkPolicy>().Single().Spec.Ingress
            .Where(rule => rule.Ports?.Any(one => one.Port.Value == $"{Port(port)}") ?? true)
            .Any(rule => rule.FromProperty?.Any(peer => peer.PodSelector?.MatchLabels.All(labels.Contains) == true) ?? true);
}
