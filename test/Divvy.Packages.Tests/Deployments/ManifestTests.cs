using Divvy.Client.Hosting;
using Divvy.Node;
using Divvy.Packages.Tests.Pages;
using Divvy.Server;
using k8s;
using k8s.Models;

namespace Divvy.Packages.Tests.Deployments;

public sealed class ManifestTests
{
    private readonly Manifest servers = new("servers");
    private readonly Manifest instances = new("instances");
    private readonly Manifest nodes = new("nodes");

    public static TheoryData<string> Files =>
        [.. Directory.GetFiles(PackageFeed.Repository("deploy/kubernetes")).Select(file => Path.GetFileNameWithoutExtension(file))];

    [Fact]
    public void PortsAndImage_AreTheProducts()
    {
        servers.Port("grpc").ShouldBe(new ShardServerOptions().Listen.Port);
        servers.Port("http").ShouldBe(new ShardServerOptions().Http.Port);
        servers.Container.Args.ShouldContain($"--peer-listen=http://[::]:{servers.Port("raft")}");
        servers.Container.Image.ShouldEndWith($"/divvy:{typeof(ShardServer).Assembly.GetName().Version!.ToString(3)}");
        nodes.Port("raft").ShouldBe(new ShardNodeOptions().Port);
        instances.Container.Env.Single(variable => variable.Name == "Divvy__Servers").Value.Split(',')
            .ShouldBe(servers.Hosts.Select(host => $"{host}:{servers.Port("grpc")}"));
    }

    [Theory]
    [MemberData(nameof(Files))]
    public void Listeners_AreNotIPv4Only(string file) =>
        File.ReadAllText(PackageFeed.Repository($"deploy/kubernetes/{file}.yaml")).ShouldNotContain("0.0.0.0");

    [Theory]
    [MemberData(nameof(Files))]
    public void Selectors_FindThePodAndItsPorts(string file)
    {
        var manifest = new Manifest(file);
        var labels = manifest.Pod.Metadata.Labels;
        manifest.All<V1PodDisruptionBudget>().Single().Spec.Selector.MatchLabels.ShouldBeSubsetOf(labels);
        manifest.All<V1NetworkPolicy>().Single().Spec.PodSelector.MatchLabels.ShouldBeSubsetOf(labels);
        foreach (var service in manifest.All<V1Service>())
        {
            service.Spec.Selector.ShouldBeSubsetOf(labels);
            service.Spec.Ports.Select(port => port.TargetPort.Value).ShouldBeSubsetOf(manifest.Container.Ports.Select(port => port.Name));
        }
    }

    [Theory]
    [MemberData(nameof(Files))]
    public void Pods_StopOneAtATime_WithTimeToDrain(string file)
    {
        var manifest = new Manifest(file);
        manifest.All<V1PodDisruptionBudget>().Single().Spec.MaxUnavailable.Value.ShouldBe("1");
        TimeSpan.FromSeconds(manifest.Pod.Spec.TerminationGracePeriodSeconds!.Value - manifest.Container.Lifecycle.PreStop.Sleep.Seconds)
            .ShouldBeGreaterThanOrEqualTo(new ShardHostOptions().DrainTimeout + TimeSpan.FromSeconds(15), "deployment.md asks for 45 s");
    }

    [Fact]
    public void Members_FindEachOther_BeforeTheyAreReady()
    {
        foreach (var manifest in new[] { servers, nodes })
        {
            var peers = manifest.All<V1Service>().Single(service => service.Name() == manifest.Set!.Spec.ServiceName).Spec;
            (peers.ClusterIP, peers.PublishNotReadyAddresses, manifest.Set!.Spec.PodManagementPolicy).ShouldBe(("None", true, "Parallel"));
        }
    }

    [Fact]
    public void PodDiscovery_SelectsTheNodes_WithAnAccountThatMayOnlyFollowPods()
    {
        var account = new Manifest("pod-discovery/account");
        var patch = KubernetesYaml.Deserialize<V1StatefulSet>(Page.Text("deploy/kubernetes/pod-discovery/patch.yaml"), strict: true)
            .Spec.Template.Spec;
        var (role, binding, container) = (account.All<V1Role>().Single(), account.All<V1RoleBinding>().Single(), patch.Containers.Single());
        var (label, peers, rule) = (nodes.Pod.Metadata.Labels.Single(), container.Env.Single(), role.Rules.Single());

        (container.Name, peers.Value).ShouldBe((nodes.Container.Name, $"kubernetes:{label.Key}={label.Value}"));
        nodes.Container.Env.ShouldContain(variable => variable.Name == peers.Name);
        (patch.ServiceAccountName, patch.AutomountServiceAccountToken).ShouldBe((account.All<V1ServiceAccount>().Single().Name(), true));
        (binding.Subjects.Single().Name, binding.RoleRef.Name).ShouldBe((patch.ServiceAccountName, role.Name()));
        rule.Resources.ShouldBe(["pods"]);
        rule.Verbs.ShouldBe(["list", "watch"]);
    }

    [Fact]
    public void Policies_AdmitWhoIsNeeded_AndOnlyMembersToRaft()
    {
        servers.Admits(instances.Pod.Metadata.Labels, "grpc").ShouldBeTrue();
        foreach (var (manifest, port) in new[] { (servers, "raft"), (servers, "grpc"), (nodes, "admin"), (nodes, "raft"), (nodes, "http"), (instances, "http") })
            manifest.Admits(manifest.Pod.Metadata.Labels, port).ShouldBeTrue(port);
        Dictionary<string, string> client = new() { ["divvy-client"] = "true", ["game-client"] = "true" };
        servers.Admits(client, "raft").ShouldBeFalse();
        nodes.Admits(client, "raft").ShouldBeFalse();
        Dictionary<string, string> router = new() { ["game-router"] = "true" };
        nodes.Admits(router, "admin").ShouldBeTrue();
        nodes.Admits(router, "raft").ShouldBeFalse();
    }
}
