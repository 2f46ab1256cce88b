using System.Text.Json;
using Divvy.Commands.Output;
using Divvy.Rpc.Client;
using Divvy.Rpc.Tls;

namespace Divvy.Commands.Admin;

/// <summary>What <c>divvy login</c> has kept, by scheme, host and port.</summary>
internal sealed class Logins(CommandConsole console)
{
    /// <summary>Null: the user has no home.</summary>
    public string? Path =>
        (Folder("XDG_CONFIG_HOME") ?? Folder("APPDATA") ?? Folder("HOME", ".config")) is { } folder
            ? System.IO.Path.Combine(folder, "divvy", "logins.json")
            : null;

    /// <summary>What was kept for every one of these; a token goes to no server that it was not given for.</summary>
    public ServerCredentials Find(IReadOnlyList<Uri> servers)
    {
        var all = Read();
        return servers.Select(server => all.GetValueOrDefault(NameOf(server))).Distinct().ToList() is [{ } kept]
            ? kept
            : new();
    }

    /// <summary>Keeps credentials, or with null forgets them.</summary>
    public void Set(IReadOnlyList<Uri> servers, ServerCredentials? credentials)
    {
        var all = Read();
        foreach (var name in servers.Select(NameOf))
        {
            if (credentials is null)
                all.Remove(name);
            else
                all[name] = credentials;
        }
        SettingsFile.Write(
            Path ?? throw new CommandException(ExitCode.Usage, "there is no directory to save logins in: set HOME"),
            JsonSerializer.Serialize(all, AdminClient.Json),
            isSecret: true);
    }

    private static string NameOf(Uri server) => server.GetLeftPart(UriPartial.Authority);

    private string? Folder(string variable, string below = "") =>
        console.Variable(variable) is { Length: > 0 } folder ? System.IO.Path.Combine(folder, below) : null;

    private Dictionary<string, ServerCredentials> Read()
    {
        if (!File.Exists(Path))
            return [];
        try
        {
            var text = SmallFile.ReadText(Path);
            return JsonSerializer.Deserialize<Dictionary<string, ServerCredentials>>(text, AdminClient.Json) ?? [];
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            throw new CommandException(ExitCode.Failed, $"{Path} cannot be read: delete it and run 'divvy login'");
        }
    }
}
