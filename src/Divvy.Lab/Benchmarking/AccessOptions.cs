using System.CommandLine;
using System.Security.Cryptography.X509Certificates;
using Divvy.Access;
using Divvy.Commands.Admin;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Lab.Benchmarking.Channels;
using Divvy.Lab.Benchmarking.Http2;
using Divvy.Lab.Benchmarking.Sessions;
using Divvy.Lab.Options;
using Divvy.Rpc.Tls;

namespace Divvy.Lab.Benchmarking;

/// <summary>The options that say how an etcd is connected to, and as whom.</summary>
internal sealed class AccessOptions
{
    private readonly Option<string?> user = TypedOption.Text("--user", "NAME:PASSWORD", "Log in as this user.");
    private readonly Option<Duration> dialTimeout = GoDuration.Option(
        "--dial-timeout", Duration.Seconds(5), "How long one attempt to connect may take; 0: no limit.");
    private readonly CredentialOptions credentials = new();
    private readonly Option<bool> insecure = TypedOption.Flag(
        "--insecure-skip-tls-verify", "Accept any server certificate.");

    public IReadOnlyList<Option> All => [user, dialTimeout, .. credentials.All, insecure];

    /// <summary>The files as they were named, for other programs.</summary>
    public (string? Authorities, string? Certificate, string? Key) Files(
        ParseResult parsed, CommandConsole console, IReadOnlyList<Uri> endpoints)
    {
        var shown = credentials.Read(parsed, console, endpoints);
        return (shown.AuthorityPath, shown.CertificatePath, shown.KeyPath);
    }

    /// <exception cref="CommandException">They contradict each other, or a file cannot be read.</exception>
    public BenchSettings Read(ParseResult parsed, CommandConsole console, IReadOnlyList<Uri> endpoints)
    {
        if (parsed.GetValue(user) is { } login && !login.Contains(':', StringComparison.Ordinal))
            throw new CommandException(ExitCode.Usage, "--user needs NAME:PASSWORD; there is no prompt.");
        var patience = parsed.GetValue(dialTimeout).Value;
        var shown = credentials.Read(parsed, console, endpoints);
        return new BenchSettings
        {
            Endpoints = endpoints,
            User = parsed.GetValue(user),
            Channels = new ChannelOptions
            {
                DialTimeout = patience == TimeSpan.Zero ? Timeout.InfiniteTimeSpan : patience,
                Authorities = Authorities(shown.AuthorityPath),
                Certificate = Certificate(shown.CertificatePath, shown.KeyPath),
                Metadata = shown.ReadToken() is { } token ? [new HeaderField(AccessControl.TokenHeader, token)] : [],
                TrustsAnyServer = parsed.GetValue(insecure),
            },
        };
    }

    private static X509Certificate2Collection? Authorities(string? file) =>
        file is null ? null : Load(() => PemFiles.LoadAuthorities(file));

    private static X509Certificate2? Certificate(string? file, string? keyFile) =>
        file is null ? null : Load(() => PemFiles.LoadCertificate(file, keyFile!));

    private static T Load<T>(Func<T> load)
    {
        try
        {
            return load();
        }
        catch (InvalidOperationException failure)
        {
            throw new CommandException(ExitCode.NotFound, failure.Message, failure);
        }
    }
}
