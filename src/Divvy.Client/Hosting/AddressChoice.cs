using System.Net;
using Microsoft.AspNetCore.Http;

namespace Divvy.Client.Hosting;

/// <summary>Where callers reach an instance that was not told its address. Pure: it looks at nothing but its
/// arguments.</summary>
/// <param name="Address">The address.</param>
/// <param name="Source">What it was made of, for people.</param>
internal sealed record AddressChoice(Uri Address, string Source)
{
    /// <summary>The configuration key that names the address outright.</summary>
    public const string Setting = "Divvy:Address";

    /// <summary>The environment variable in which Kubernetes can tell a pod its address.</summary>
    public const string PodAddress = "POD_IP";

    /// <param name="listening">What the server listens on, such as <c>http://[::]:8080</c>.</param>
    /// <param name="setting">What <see cref="Setting"/> says; null: nothing.</param>
    /// <param name="pod">What <see cref="PodAddress"/> says; null: nothing.</param>
    /// <param name="machine">The machine's own address; null: it has none but loopback.</param>
    /// <exception cref="InvalidOperationException">There is nothing to make an address of, or a setting is
    /// none.</exception>
    public static AddressChoice Make(
        IReadOnlyCollection<string> listening, string? setting, string? pod, IPAddress? machine)
    {
        BindingAddress[] bindings = [.. listening.Select(BindingAddress.Parse).Where(binding => binding.Port > 0)];
        if (!string.IsNullOrWhiteSpace(setting))
            return new AddressChoice(Complete(setting.Trim(), bindings.FirstOrDefault(), Setting), Setting);
        if (bindings.FirstOrDefault(binding => !IsWildcard(binding)) is { } named)
            return new AddressChoice(Join(named, named.Host), "what the server listens on");
        if (bindings.FirstOrDefault() is not { } any)
        {
            throw new InvalidOperationException(
                $"Set {Setting}, or Address of the shard host: this instance's address cannot be inferred from"
                    + $" what the server listens on ({string.Join(", ", listening.DefaultIfEmpty("nothing"))}).");
        }
        if (!string.IsNullOrWhiteSpace(pod))
            return new AddressChoice(Complete(pod.Trim(), any, PodAddress), PodAddress);
        var source = machine is null ? "loopback, the only available address" : "this machine's address";
        return new AddressChoice(Join(any, Bracketed((machine ?? IPAddress.Loopback).ToString())), source);
    }

    /// <summary>A server on another machine, whose other instances would look for a loopback address on their own;
    /// null: all is well.</summary>
    public static Uri? FindServerElsewhere(Uri address, IEnumerable<Uri> servers) =>
        address.IsLoopback ? servers.FirstOrDefault(server => !server.IsLoopback) : null;

    /// <summary>People name a host, a host and a port, or a whole address.</summary>
    private static Uri Complete(string text, BindingAddress? binding, string source)
    {
        var host = IPAddress.TryParse(text, out _) ? Bracketed(text) : text;
        var whole = host.Contains("://", StringComparison.Ordinal) ? host : $"{binding?.Scheme ?? "http"}://{host}";
        if (!Uri.TryCreate(whole, UriKind.Absolute, out var address) || address.Scheme is not ("http" or "https")
            || address.AbsolutePath != "/" || address.Host is "0.0.0.0" or "[::]")
        {
            throw new InvalidOperationException(
                $"{source} is '{text}', which is not where callers reach this instance: use 10.0.0.7, 10.0.0.7:8080 or"
                    + " http://10.0.0.7:8080.");
        }
        // Uri does not tell a default port that was typed from none.
        var namesPort = host.LastIndexOf(':') > host.LastIndexOf(']') || host.Contains("://", StringComparison.Ordinal);
        return namesPort || binding is null ? address : new UriBuilder(address) { Port = binding.Port }.Uri;
    }

    private static Uri Join(BindingAddress binding, string host) => new($"{binding.Scheme}://{host}:{binding.Port}");

    private static string Bracketed(string host) =>
        host.Contains(':', StringComparison.Ordinal) && host[0] != '[' ? $"[{host}]" : host;

    private static bool IsWildcard(BindingAddress binding) => binding.Host is "0.0.0.0" or "[::]" or "*" or "+";
}
