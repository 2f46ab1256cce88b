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

            PodOf(rendered).Spec.TopologySpreadConstraints.Single().MinDomains.ShouldBe(machines);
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

    /// <summary>ChartRestoreTests runs its script.</summary>
    [InstalledFact("helm")]
    public async Task Restore_StopsThePods_AndHasAJobForEachVolume()
    {
        const string Values = "image=a,replicas=4,backup.claim=kept,backup.image=b";
        var rendered = await RenderAsync("game", $"{Values},restore.file=a.db");

        rendered.OfType<V1StatefulSet>().Single().Spec.Replicas.ShouldBe(0);
        Texts([PodOf(rendered)]).ShouldBe(Texts([PodOf(await RenderAsync("game", Values))]), "pods never restore");
        var jobs = rendered.OfType<V1Job>().ToList();
        jobs.Select(job => string.Join(' ', job.Spec.Template.Spec.Volumes.Select(volume => volume.PersistentVolumeClaim?.ClaimName).OfType<string>()))
            .ShouldBe(["kept data-game-0", "kept data-game-1", "kept data-game-2", "kept data-game-3"]);
        jobs.ShouldAllBe(job => job.Spec.Template.Metadata.Labels["app"] == "game-restore");
        var again = await RenderAsync("game", $"{Values},restore.file=a.db,restore.bumpRevision=2000000000");
        again.OfType<V1Job>().Select(job => job.Name()).Intersect(jobs.Select(job => job.Name())).ShouldBeEmpty();
    }

    [InstalledFact("helm")]
    public async Task Restore_OfADump_StopsThePods_AndChangesNoData()
    {
        var rendered = await RenderAsync("game", "image=a,nodes.discovery=database,backup.claim=kept,backup.image=b,restore.file=a.dump");

        rendered.OfType<V1Deployment>().Single().Spec.Replicas.ShouldBe(0);
        rendered.OfType<V1Job>().ShouldBeEmpty();
        var pod = rendered.OfType<V1Pod>().Single();
        (pod.Name(), pod.Spec.Volumes.Single().PersistentVolumeClaim.ClaimName).ShouldBe(("game-restore", "kept"));
    }

    [InstalledFact("helm")]
    public async Task Values_ThatCannotWork_NameTheCause()
    {
        foreach (var (values, cause) in new[]
        {
            ("replicas=3", "set image"), ("image=a,replicas=2", "bootstrapExpect"), ("image=a,shards=501", "at most 500"),
            ("image=a,replica=5", "'replica'"), ("image=a,mode=server", "'nodes', 'servers'"),
            ("image=a,backup.schedule=@daily", "set backup.image"), ("image=a,backup.schedule=@daily,backup.image=b", "set backup.claim"),
            ("image=a,restore.file=a.db,backup.image=b", "set backup.claim"), ("image=a,restore.file=../a.db", "/restore/file"),
            ("image=a,restore.file=a.db,backup.image=b,backup.claim=c,env.Divvy__Node__DataDirectory=/a", "changes what the chart would restore"),
        })
            (await Should.ThrowAsync<InvalidOperationException>(RenderAsync("game", values))).Message.ShouldContain(cause);
    }

    [InstalledFact("helm")]
    public async Task Application_WithTheValuesOfTheManual_HasThemInItsPods()
    {
        var values = Recipe.Under("Your application's settings", "docs/operate/deployment.md")[0];
        foreach (var mode in new[] { "mode: nodes", "mode: servers", "nodes: {discovery: database}" })
        {
            var rendered = await RenderFileAsync($"{values}\n{mode}\nbackup: {{schedule: '@daily', claim: a, image: a}}");

            var pod = PodOf(rendered);
            var container = pod.Spec.Containers.Single();
            var variables = container.Env.ToDictionary(variable => variable.Name);
            variables["Game__MaxPlayers"].Value.ShouldBe("5000000");
            variables["SHOP_PASSWORD"].ValueFrom.SecretKeyRef.Name.ShouldBe("shop");
            container.Env.IndexOf(variables["SHOP_PASSWORD"]).ShouldBeLessThan(container.Env.IndexOf(variables["ConnectionStrings__Shop"]));
            container.EnvFrom.Single().ConfigMapRef.Name.ShouldBe("game-settings");
            container.VolumeMounts.Single(mount => mount.Name == "signing-key").MountPath.ShouldBe("/etc/game");
            pod.Spec.Volumes.Single(volume => volume.Name == "signing-key").Secret.SecretName.ShouldBe("game-signing-key");
            pod.Metadata.Labels.Select(label => $"{label.Key}={label.Value}").ShouldBe(["app=game", "team=games"]);
            pod.Metadata.Annotations["example.com/audited"].ShouldBe("true");
            var account = rendered.OfType<V1ServiceAccount>().Single();
            account.Annotations()["eks.amazonaws.com/role-arn"].ShouldEndWith("role/game");
            pod.Spec.ServiceAccountName.ShouldBe(account.Name());
            var job = rendered.OfType<V1CronJob>().Single().Spec.JobTemplate.Spec.Template.Spec;
            job.ServiceAccountName.ShouldBeNull();
            foreach (var spec in new[] { pod.Spec, job })
            {
                spec.ImagePullSecrets.Single().Name.ShouldBe("registry");
                spec.NodeSelector["pool"].ShouldBe("games");
                spec.Tolerations.Single().Key.ShouldBe("dedicated");
            }
        }
    }

    [InstalledFact("helm")]
    public async Task Env_OverridesEveryVariableOfTheChart_HasEachOnce()
    {
        foreach (var mode in new[] { "mode=nodes", "mode=servers", "nodes.discovery=database" })
        {
            var own = PodOf(await RenderAsync("game", $"image=a,{mode}")).Spec.Containers.Single().Env;
            // .NET ignores the case of a setting's name.
            var names = own.Select(variable => variable.Name.Replace("Divvy__", "DIVVY__")).ToList();

            var rendered = await RenderAsync("game", $"image=a,{mode},{string.Join(',', names.Select(name => $"env.{name}=false"))}");

            PodOf(rendered).Spec.Containers.Single().Env.Select(variable => $"{variable.Name}={variable.Value}")
                .ShouldBe(names.Select(name => $"{name}=false"), ignoreOrder: true);
        }
    }

    [InstalledFact("helm")]
    public async Task Lists_WithRepeatedEntries_HaveEachOnce()
    {
        var pod = PodOf(await RenderFileAsync("""
            image: a
            imagePullSecrets: [pull, {name: pull}]
            spreadOver: [zone, zone]
            volumes: [{name: tmp, emptyDir: {medium: Memory}}]
            volumeMounts: [{name: tmp, mountPath: /tmp/}]
            """)).Spec;

        pod.ImagePullSecrets.Single().Name.ShouldBe("pull");
        pod.TopologySpreadConstraints.Single().TopologyKey.ShouldBe("zone");
        pod.Volumes.Single(volume => volume.Name == "tmp").EmptyDir.Medium.ShouldBe("Memory");
        pod.Containers.Single().VolumeMounts.Count(mount => mount.Name == "tmp").ShouldBe(1);
    }

    [InstalledFact("helm")]
    public async Task Backup_OfAnApplication_FollowsItsSchemaAndOnlyItsNodeAffinity()
    {
        var rendered = await RenderFileAsync("""
            image: a
            backup: {schedule: "@daily", claim: a, image: a, engine: postgresql}
            env: {Divvy__Store__Schema: {valueFrom: {configMapKeyRef: {name: settings, key: schema}}}}
            affinity:
              nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: ssd, operator: Exists}]}]}}
              podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: rack}]}
            """);

        var job = rendered.OfType<V1CronJob>().Single().Spec.JobTemplate.Spec.Template.Spec;
        job.Containers.Single().Env.Single(variable => variable.Name == "BACKUP_SCHEMA").ValueFrom.ConfigMapKeyRef.Key.ShouldBe("schema");
        job.Affinity.NodeAffinity.ShouldNotBeNull();
        job.Affinity.PodAntiAffinity.ShouldBeNull();
        PodOf(rendered).Spec.Affinity.PodAntiAffinity.ShouldNotBeNull();
    }

    [InstalledFact("helm")]
    public async Task ServiceAccount_ExistingOrCreated_IsThePodsAndMayWatchThem()
    {
        foreach (var (values, name, isCreated, hasToken) in new[]
        {
            ("serviceAccount.name=mine", "mine", false, false),
            ("serviceAccount.annotations.a=b,serviceAccount.automount=true", "game", true, true),
            ("nodes.discovery=kubernetes,serviceAccount.name=mine", "mine", false, true),
            ("nodes.discovery=kubernetes,serviceAccount.name=mine,serviceAccount.create=true", "mine", true, true),
        })
        {
            var rendered = await RenderAsync("game", $"image=a,{values}");

            PodOf(rendered).Spec.ServiceAccountName.ShouldBe(name, values);
            PodOf(rendered).Spec.AutomountServiceAccountToken.ShouldBe(hasToken, values);
            rendered.OfType<V1ServiceAccount>().Select(account => account.Name()).ShouldBe(isCreated ? [name] : []);
            rendered.OfType<V1RoleBinding>().Select(binding => binding.Subjects.Single().Name).ShouldBe(values.Contains("discovery") ? [name] : []);
        }
    }

    [InstalledFact("helm")]
    public async Task ApplicationValues_MistypedOrInConflict_NameTheCause()
    {
        foreach (var (values, cause) in new[]
        {
            ("env: {Version: 1.10}", "env.Version: put the number in quotes"),
            ("podLabels: {id: 12345678901234567890}", "podLabels.id: put the number in quotes"),
            ("env: {A__B: 1, a__b: 2}", "the same setting"),
            ("env: {A: {valueFrom: {secretRef: {name: a}}}}", "secretRef"),
            ("env: {A: {secretKeyRef: {name: a, key: b}}}", "valueFrom"),
            ("nodes: {discovery: database}\nenv: {Divvy__Store__ConnectionString: a}", "nodes.databaseSecret"),
            ("envFrom: [{secretKeyRef: {name: a}}]", "secretKeyRef"),
            ("volumes: [{name: data, emptyDir: {}}]", "the chart already has the name data"),
            ("volumes: [{name: a, emptyDir: {}}, {name: a, emptyDir: {}}]\nvolumeMounts: [{name: a, mountPath: /a}]", "another volume"),
            ("volumes: [{name: a, emptyDir: {}}]", "a is not mounted"),
            ("volumeMounts: [{name: a, mountPath: /a}]", "there is no volume a"),
            ("volumeMounts: [{name: tmp, mountPath: /etc/divvy/}]", "already mounted at /etc/divvy"),
            ("volumeMounts: [{name: tmp, mountPath: /a, readonly: true}]", "readonly"),
            ("podLabels: {app: shop}", "podLabels.app"),
            ("tolerations: [{key: a, efect: NoSchedule}]", "efect"),
            ("resources: {request: {cpu: 1}}", "request"),
            ("serviceAccount: {annotation: {a: b}}", "annotation"),
            ("serviceAccount: {create: false, annotations: {a: b}}", "has no effect"),
            ("nodes: {discovery: kubernetes}\nserviceAccount: {create: false}", "needs an account"),
            ("nodes: {discovery: kubernetes}\nserviceAccount: {automount: false}", "needs the account's token"),
        })
            (await Should.ThrowAsync<InvalidOperationException>(RenderFileAsync($"image: a\n{values}"), values)).Message.ShouldContain(cause);
    }

    private static V1PodTemplateSpec PodOf(List<object> rendered) =>
        rendered.OfType<V1StatefulSet>().SingleOrDefault()?.Spec.Template ?? rendered.OfType<V1Deployment>().Single().Spec.Template;

    private static List<string> Texts(IEnumerable<object> objects) =>
        [.. objects.Select(one => KubernetesJson.Serialize(one))];

    /// <summary>Helm reads the numbers of a file differently from those of --set.</summary>
    private static async Task<List<object>> RenderFileAsync(string values)
    {
        using var directory = new TempDirectory();
        await File.WriteAllTextAsync(directory.File("values.yaml"), values);
        return await RenderAsync("game", directory.File("values.yaml"), "--values");
    }

    private static async Task<List<object>> RenderAsync(string release, string values, string flag = "--set") => KubernetesYaml.LoadAllFromString(
        await ChildProcess.RunAsync("helm", ["template", release, Chart, "--kube-version=1.34.0", "--namespace=default", flag, values]), strict: true);
}
