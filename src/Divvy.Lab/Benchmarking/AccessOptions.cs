using System.CommandLine;
using System.Security.Cryptography.X509Certificates;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Lab.Benchmarking.Channels;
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
    private readonly Option<string?> authorities = TypedOption.Text(
        "--cacert", "FILE", "Trust server certificates of these authorities (PEM).");
    private readonly Option<string?> certificate = TypedOption.Text(
        "--cert", "FILE", "Show this client certificate (PEM); needs --key.");
    private readonly Option<string?> key = TypedOption.Text("--key", "FILE", "Its private key (PEM).");
    private readonly Option<bool> insecure = TypedOption.Flag(
        "--insecure-skip-tls-verify", "Take any server certificate.");

    public IReadOnlyList<Option> All => [user, dialTimeout, authorities, certificate, key, insecure];

    /// <summary>The files as they were named, for other programs.</summary>
    public (string? Authorities, string? Certificate, string? Key) Files(ParseResult parsed) =>
        (parsed.GetValue(authorities), parsed.GetValue(certificate), parsed.GetValue(key));

    /// <exception cref="CommandException">They contradict each other, or a file cannot be read.</exception>
    public BenchSettings Read(ParseResult parsed, IReadOnlyList<Uri> endpoints)
    {
        if (parsed.GetValue(user) is { } login && !login.Contains(':', StringComparison.Ordinal))
            throw new CommandException(ExitCode.Usage, "--user wants NAME:PASSWORD; there is no prompt.");
        var patience = parsed.GetValue(dialTimeout).Value;
        return new BenchSettings
        {
            Endpoints = endpoints,
            User = parsed.GetValue(user),
            Channels = new ChannelOptions
            {
                DialTimeout = patience == TimeSpan.Zero ? Timeout.InfiniteTimeSpan : patience,
                Authorities = Authorities(parsed.GetValue(authorities)),
                Certificate = Certificate(parsed.GetValue(certificate), parsed.GetValue(key)),
                TrustsAnyServer = parsed.GetValue(insecure),
            },
        };
    }

    private static X509Certificate2Collection? Authorities(string? file) =>
        file is null ? null : Load(() => PemFiles.LoadAuthorities(file));

    private static X509Certificate2? Certificate(string? file, string? keyFile)
    {
        if (file is null != keyFile is null)
            throw new CommandException(ExitCode.Usage, "--cert and --key go together: one of them is missing.");
        return file is null ? null : Load(() => PemFiles.LoadCertificate(file, keyFile!));
    }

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
