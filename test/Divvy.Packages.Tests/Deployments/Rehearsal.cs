using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Divvy.Packages.Tests.Pages;
using Divvy.TestKit;

namespace Divvy.Packages.Tests.Deployments;

/// <summary>Starts programs with the arguments and variables that a manifest or unit gives them. Each port of each host
/// becomes a free one on loopback, /etc/divvy the stage's folder, and a host's /var/lib a folder in that.</summary>
internal sealed class Rehearsal(Stage stage)
{
    private readonly Dictionary<string, string> addresses = [];

    /// <summary>Those of deploy/systemd.</summary>
    public static string[] Machines { get; } = ["10.0.0.1", "10.0.0.2", "10.0.0.3"];

    public string Address(string host, int port) =>
        addresses.TryGetValue($"{host}:{port}", out var known) ? known : addresses[$"{host}:{port}"] = Stage.FreeAddress();

    public void StartPod(Manifest manifest, string host, string program)
    {
        var variables = manifest.Container.Env.ToDictionary(variable => variable.Name, variable => variable switch
        {
            { ValueFrom.FieldRef.FieldPath: "metadata.name" } => host.Split('.')[0],
            { ValueFrom.FieldRef.FieldPath: "status.podIP" } => "127.0.0.1",
            { ValueFrom.FieldRef.FieldPath: "metadata.labels['topology.kubernetes.io/zone']" } => $"zone-of-{host}",
            { Name: "Divvy__Node__Port" } => Address(host, int.Parse(variable.Value)).Split(':')[1],
            _ when variable.Value == $"dns:{manifest.Set?.Spec.ServiceName}" =>
                string.Join(',', manifest.Hosts.Select(peer => $"{peer}:{manifest.Port("raft")}")),
            _ => variable.Value,
        });
        Start(host, program, manifest.Container.Args ?? [], variables);
    }

    public async Task UntilProbesPassAsync(Manifest manifest, string host)
    {
        foreach (var probe in new[] { manifest.Container.StartupProbe, manifest.Container.LivenessProbe, manifest.Container.ReadinessProbe })
            await stage.UntilOkAsync($"http://{Address(host, manifest.Port(probe.HttpGet.Port.Value))}{probe.HttpGet.Path}");
    }

    public void StartUnit(string name, string machine, string program)
    {
        var unit = Settings(Page.Text($"deploy/systemd/{name}.service").Replace("\\\n", ""));
        var parts = Page.Text($"deploy/systemd/{Path.GetFileName(unit["EnvironmentFile"])}").Split("# The same on all.");
        var variables = Settings(parts[0].Replace(Machines[0], machine).Replace("=n1", $"=n{machine[^1]}") + parts[1]);
        Start(machine, program, unit["ExecStart"].Split(' ', StringSplitOptions.RemoveEmptyEntries)[1..], variables);
    }

    /// <summary>Writes the users, tokens and certificates that docs/operate/deployment.md asks for.</summary>
    public async Task WriteSecretsAsync()
    {
        var commands = Page.Blocks("docs/operate/deployment.md", "sh").Single(block => block.Contains("divvy users add"));
        await ChildProcess.RunAsync("bash", ["-ec", $"PATH=$0:$PATH; cd \"$1\"\n{commands}", Path.GetDirectoryName(Stage.Divvy)!, stage.Folder.Path]);
        await File.WriteAllTextAsync(stage.Folder.File("secret"), Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));
        foreach (var use in new[] { "server", "peer" })
        {
            using var authority = new TestAuthority();
            using var certificate = authority.Issue(use);
            File.Copy(authority.WriteCertificate("ca", authority.Certificate), stage.Folder.File($"{use}-ca.crt"));
            File.Copy(authority.WriteCertificate("crt", certificate), stage.Folder.File($"{use}.crt"));
            File.Copy(authority.WriteKey("key", certificate), stage.Folder.File($"{use}.key"));
        }
    }

    private static Dictionary<string, string> Settings(string text) =>
        Regex.Matches(text, @"^(\w+)=(.*)$", RegexOptions.Multiline).ToDictionary(line => line.Groups[1].Value, line => line.Groups[2].Value);

    private void Start(string host, string program, IEnumerable<string> arguments, Dictionary<string, string> variables)
    {
        stage.Start(program, arguments.Select(Here), variables.ToDictionary(variable => variable.Key, string? (variable) => Here(variable.Value)));

        string Here(string text)
        {
            text = Regex.Replace(text, @"\$[({](\w+)[)}]", variable => variables[variable.Groups[1].Value]);
            text = text.Replace("[::]:", $"{host}:").Replace("*:", $"{host}:").Replace("127.0.0.1:", $"{host}:");
            text = Regex.Replace(text, @"([\w.-]+):(\d+)", found => Address(found.Groups[1].Value, int.Parse(found.Groups[2].Value)));
            return text.Replace("/var/lib", stage.Folder.File(host)).Replace("/etc/divvy-nodes", "/etc/divvy")
                .Replace("/etc/divvy", stage.Folder.Path);
        }
    }
}
