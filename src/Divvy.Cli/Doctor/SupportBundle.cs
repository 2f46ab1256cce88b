using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using Divvy.Commands.Admin;
using Divvy.Commands.Output;
using Divvy.Coordination.Admin;
using Divvy.Coordination.Doctor;
using Divvy.Coordination.Layout;

namespace Divvy.Cli.Doctor;

/// <summary>Writes a zip file with the state of a cluster, as the admin API shows it after <see cref="Redaction"/>. It
/// requests no values, and reads no local files or variables. Used once.</summary>
internal sealed class SupportBundle(AdminClient client, TimeProvider time)
{
    private const string About = """
        Support bundle of a Divvy cluster, written by 'divvy doctor --bundle'.

        It has the names and addresses of servers, namespaces, instances, shards and audited users.
        It has no credentials, keys, values, labels, audit details, error texts of handlers, or logs.
        """;

    /// <summary>For all requests together.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private static readonly JsonSerializerOptions json = new(AdminClient.Json) { WriteIndented = true };

    private readonly List<string> omissions = [];

    /// <summary>A sentence for each file that is missing from the bundle.</summary>
    public IReadOnlyList<string> Omissions => omissions;

    public async Task WriteAsync(Stream file, DoctorReport report, CancellationToken cancellationToken)
    {
        using var late = new CancellationTokenSource(Timeout, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
        await using var zip = new ZipArchive(file, ZipArchiveMode.Create, leaveOpen: true);
        await AddAsync(zip, "doctor.json", Redaction.TrimUrls(JsonSerializer.Serialize(report, json)));
        await TryAddAsync("metrics.txt", () => client.GetTextAsync("/metrics", both.Token));
        await CopyAsync("server.json", "servers");
        await CopyAsync("audit.json", "audit?limit=1000");
        string[] names = [];
        await TryAddAsync("namespaces.json", async () =>
        {
            var spaces = await client.GetAsync<JsonArray>("namespaces", both.Token);
            names = [.. spaces.Select(space => $"{space?["name"]}").Where(StoreLayout.IsName)];
            return Redact(spaces);
        });
        foreach (var name in names)
        {
            // With the prefix, no name can be ".." when the file is unpacked.
            var (directory, path) = ($"namespace-{Uri.EscapeDataString(name)}", $"namespaces/{name}");
            foreach (var part in new[] { "instances", "shards", "plan", "history", "traffic" })
                await CopyAsync($"{directory}/{part}.json", $"{path}/{part}");
            await CopyAsync($"{directory}/events.json", $"{path}/events?limit={EventAdmin.MaxLimit}");
        }
        cancellationToken.ThrowIfCancellationRequested();
        await AddAsync(zip, "README.txt", string.Join('\n', [About, "", .. omissions.Select(Redaction.TrimUrls), ""]));

        Task CopyAsync(string name, string path) =>
            TryAddAsync(name, async () => Redact(await client.GetAsync<JsonNode>(path, both.Token)));

        async Task TryAddAsync(string name, Func<Task<string>> read)
        {
            try
            {
                await AddAsync(zip, name, await read());
            }
            catch (CommandException failure)
            {
                omissions.Add($"The bundle lacks {name}: {failure.Message}");
            }
            catch (OperationCanceledException)
            {
                omissions.Add($"The bundle lacks {name}: its time limit of {Timeout.TotalSeconds} s has passed");
            }
        }
    }

    private static string Redact(JsonNode response) => JsonSerializer.Serialize(Redaction.Apply(response), json);

    private static async Task AddAsync(ZipArchive zip, string name, string text)
    {
        var entry = zip.CreateEntry(name);
        // The upper half holds the Unix mode that the file gets when it is unpacked.
        entry.ExternalAttributes = (int)(UnixFileMode.UserRead | UnixFileMode.UserWrite) << 16;
        await using var writer = new StreamWriter(await entry.OpenAsync());
        await writer.WriteAsync(text);
    }
}
