using Divvy.Packages.Tests.Pages;
using Divvy.Server;
using Divvy.TestKit;
using k8s;
using k8s.Models;

namespace Divvy.Packages.Tests.Deployments;

/// <summary>The chart renders the manifests, whose settings other tests run.</summary>
[Trait("Category", "Slow")]
public sealed class ChartTests
{
    private static readonly string Chart = PackageFeed.Repository("deploy/helm/divvy");

    [Fact]
    public void Version_IsTheProducts() => Page.Text("deploy/helm/divvy/Chart.yaml")
        .ShouldContain($"appVersion: {typeof(ShardServer).Assembly.GetName().Version!.ToString(3)}");

    [InstalledFact("helm")]
    public async Task Defaults_PassTheLinterAndEqualTheManifests()
    {
        foreach (var (mode, release) in new[] { ("nodes", "game"), ("servers", "divvy") })
        {
            var manifest = new Manifest(mode);
            var values = $"mode={mode},image={manifest.Container.Image}";
            await ChildProcess.RunAsync("helm", ["lint", "--strict", Chart, "--set", values]);

            var rendered = await RenderAsync(release, $"{values},admissionPolicies.enabled=false");

            rendered.OfType<V1StatefulSet>().Single().Metadata.Annotations = null;
            Texts(rendered).ShouldBe(Texts(manifest.All<object>()), ignoreOrder: true);
        }
    }

    /// <summary>eng/check-quorum.py shows their effect on a real scheduler and controller.</summary>
    [InstalledFact("helm")]
    public async Task Quorum_WithVolumes_IsProtectedFromDrainsAndRollouts()
    {
        foreach (var (values, machines, policies) in new (string, int?, string)[]
        {
            ("mode=nodes", 3, "changes rollout cache"), ("mode=servers,replicas=5", 3, "changes rollout cache"),
            ("mode=servers,replicas=1", 1, "changes rollout cache"), ("nodes.discovery=database", null, "changes"),
        })
        {
            var rendered = await RenderAsync("game", $"image=a,{values}");

            var pod = rendered.OfType<V1StatefulSet>().SingleOrDefault()?.Spec.Template ?? rendered.OfType<V1Deployment>().Single().Spec.Template;
            pod.Spec.TopologySpreadConstraints.Single().MinDomains.ShouldBe(machines);
            var names = policies.Split(' ').Select(name => $"{name}.game.default.divvy");
            rendered.OfType<V1ValidatingAdmissionPolicy>().Select(policy => policy.Name()).ShouldBe(names);
            rendered.OfType<V1ValidatingAdmissionPolicyBinding>().Select(binding => binding.Spec.PolicyName).ShouldBe(names);
        }
    }

    [InstalledFact("helm")]
    public async Task PodDiscovery_AddsTheAccountAndUsesIt()
    {
        var rendered = await RenderAsync("game", "image=a,nodes.discovery=kubernetes,env.Divvy__Store__MaxBytes=4000000000");

        Texts(new Manifest("pod-discovery/account").All<object>()).ShouldBeSubsetOf(Texts(rendered));
        var pod = rendered.OfType<V1StatefulSet>().Single().Spec.Template.Spec;
        (pod.ServiceAccountName, pod.AutomountServiceAccountToken).ShouldBe(("game", true));
        var variables = pod.Containers.Single().Env.ToDictionary(variable => variable.Name, variable => variable.Value);
        (variables["Divvy__Node__Peers"], variables["Divvy__Store__MaxBytes"]).ShouldBe(("kubernetes:app=game", "4000000000"));
    }

    [InstalledFact("helm")]
    public async Task DatabaseDiscovery_IsADeploymentWithoutVolumesOrPeers()
    {
        var rendered = await RenderAsync("game", "image=a,nodes.discovery=database,replicas=1");

        rendered.OfType<V1StatefulSet>().ShouldBeEmpty();
        var pod = rendered.OfType<V1Deployment>().Single().Spec.Template.Spec;
        pod.Volumes.Select(volume => volume.Name).ShouldBe(["database", "secret", "tmp"]);
        pod.Containers.Single().VolumeMounts.Select(mount => mount.Name).ShouldBe(["database", "secret", "tmp"]);
        var variables = pod.Containers.Single().Env.ToDictionary(variable => variable.Name);
        variables.Keys.Where(name => name.StartsWith("Divvy__Node__")).Select(name => name["Divvy__Node__".Length..])
            .ShouldBe(["Name", "Port", "Diskless", "Shards", "Admin", "Access__UsersFile", "Access__StrictRoles"]);
        variables["Divvy__Store__ConnectionString"].ValueFrom.SecretKeyRef.Name.ShouldBe("game-database");
    }

    /// <summary>ScheduledBackupTests runs its script.</summary>
    [InstalledFact("helm")]
    public async Task Backup_IsACronJobThatReachesTheMembersAndIsNotOneOfThem()
    {
        var rendered = await RenderAsync("game", "image=a,mode=servers,backup.schedule=@daily,backup.claim=kept,storage.className=encrypted");

        var pod = rendered.OfType<V1CronJob>().Single().Spec.JobTemplate.Spec.Template;
        pod.Metadata.Labels["app"].ShouldBe("game-backup");
        pod.Spec.Containers.Single().Image.ShouldBe("a");
        pod.Spec.Volumes[0].ConfigMap.Name.ShouldBe(rendered.OfType<V1ConfigMap>().Single().Name());
        var admitted = rendered.OfType<V1NetworkPolicy>().Single().Spec.Ingress
            .Single(rule => rule.FromProperty[0].PodSelector?.MatchLabels.SequenceEqual(pod.Metadata.Labels) == true);
        admitted.Ports.Single().Port.Value.ShouldBe("2379");
        rendered.OfType<V1StatefulSet>().Single().Spec.VolumeClaimTemplates.Single().Spec.StorageClassName.ShouldBe("encrypted");
    }

    [InstalledFact("helm")]
    public async Task Values_ThatCannotWork_NameTheCause()
    {
        foreach (var (values, cause) in new[]
        {
            ("replicas=3", "set image"), ("image=a,replicas=2", "bootstrapExpect"), ("image=a,shards=501", "at most 500"),
            ("image=a,replica=5", "'replica'"), ("image=a,mode=server", "'nodes', 'servers'"),
            ("image=a,backup.schedule=@daily", "set backup.image"), ("image=a,backup.schedule=@daily,backup.image=b", "set backup.claim"),
        })
            (await Should.ThrowAsync<InvalidOperationException>(RenderAsync("game", values))).Message.ShouldContain(cause);
    }

    private static List<string> Texts(IEnumerable<object> objects) =>
        [.. objects.Select(one => KubernetesJson.Serialize(one))];

    private static async Task<List<object>> RenderAsync(string release, string values) => KubernetesYaml.LoadAllFromString(
        await ChildProcess.RunAsync("helm", ["template", release, Chart, "--kube-version=1.34.0", "--namespace=default", "--set", values]), strict: true);
}
