using System.CommandLine;
using Divvy.Client.Etcd;
using Divvy.Commands.Admin;
using Divvy.Commands.Parsing;
using Divvy.Server.Addresses;

namespace Divvy.Lab.Experiments;

/// <summary>The etcd that <c>--etcd</c> selects for a lab's servers. When it is disposed, an etcd that the lab has
/// started is stopped, and the lab's keys are deleted from any other.</summary>
/// <param name="chosen">The value of the option; null: the lab uses the embedded store.</param>
/// <param name="folder">Where an etcd that the lab starts has its data and its log.</param>
/// <param name="progress">Is told if keys are left behind.</param>
internal sealed class LabEtcd(string? chosen, string folder, TextWriter progress) : IAsyncDisposable
{
    private const string Start = "start";

    private readonly LabProcesses processes = new(folder);

    /// <summary>The start of the lab's keys. The last character sets it apart from that of a longer process ID.
    /// </summary>
    public static string Prefix { get; } = $"/divvy-lab-{Environment.ProcessId}-";

    /// <summary>Null: the embedded store.</summary>
    public string? Endpoints { get; private set; }

    public bool KeepsKeys { get; init; }

    /// <summary>The arguments for a lab's only server.</summary>
    public IReadOnlyList<string> ServerArguments =>
        Endpoints is null ? [] : ["--etcd", Endpoints, "--prefix", $"{Prefix}server"];

    public static Option<string?> CreateOption(string remark = "by default, on the embedded store")
    {
        var etcd = TypedOption.Text(
            "--etcd", $"ENDPOINTS|{Start}", $"Run on this etcd, or with '{Start}' on the etcd on the PATH; {remark}.");
        etcd.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<string?>() is { } text and not Start
                && !ServerList.TryParse(text, out _, out var error))
                result.AddError(error);
        });
        return etcd;
    }

    public async Task StartAsync(CancellationToken cancellationToken) =>
        Endpoints = chosen == Start ? await OwnEtcd.StartAsync(processes, cancellationToken) : chosen;

    public async ValueTask DisposeAsync()
    {
        await processes.DisposeAsync();
        if (chosen is null || KeepsKeys)
            return;
        if (chosen == Start)
            OwnEtcd.DeleteData(processes);
        else
            await DeleteKeysAsync(chosen);
    }

    private async Task DeleteKeysAsync(string endpoints)
    {
        ServerList.TryParse(endpoints, out var list, out _);
        // The lab's servers have read the same variables.
        var login = new EtcdLogin(Environment.GetEnvironmentVariable);
        try
        {
            await using var client = new EtcdClient(new EtcdClientOptions
            {
                Endpoints = [.. list!.Servers],
                User = login.User,
                Password = login.Password,
                PasswordFile = login.PasswordFile,
            });
            await client.DeleteAsync(EtcdRange.Prefix(Prefix));
        }
        catch (Exception failure) when (failure is EtcdException or ArgumentException)
        {
            await progress.WriteLineAsync($"could not remove the keys under {Prefix}: {failure.Message}");
        }
    }
}
