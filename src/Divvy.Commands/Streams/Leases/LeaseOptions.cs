using System.CommandLine;
using Divvy.Commands.Admin;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Server.Addresses;
using Divvy.Streams.Consuming;

namespace Divvy.Commands.Streams.Leases;

/// <summary>Where the leases of an application are kept: options of all commands that read or hold them.</summary>
internal sealed class LeaseOptions
{
    public const string EndpointVariable = "DIVVY_DYNAMODB_ENDPOINT";
    public const string DefaultApplication = "divvy-kcl-consumer";
    public const string Table = "dynamodb";
    public const string Distributor = "divvy";

    /// <summary>Where <c>divvy stream emulator</c> serves unless told otherwise.</summary>
    private const string DefaultEndpoint = "http://127.0.0.1:4568";

    private readonly Option<string> store = TypedOption.Text(
        "--lease-store", Table, $"{Table}|{Distributor}",
        $"{Table}: the lease table of the Java KCL; {Distributor}: the distributor's servers.");

    private readonly Option<string> application = new("--application", "-a")
    {
        Description = "The application: name of the lease table, or of the namespace.",
        HelpName = "NAME",
        DefaultValueFactory = _ => DefaultApplication,
    };

    private readonly Option<string?> endpoint = TypedOption.Text(
        "--dynamodb", $"URL|{KinesisOptions.Service}",
        $"The DynamoDB address, or '{KinesisOptions.Service}' for the region's service. Default: "
            + $"{EndpointVariable}, or {DefaultEndpoint} (the emulator's).");

    private readonly Option<ServerList?> servers = ServerListOption.Create();
    private readonly CredentialOptions credentials = new();

    public LeaseOptions() => store.AcceptOnlyFromAmong(Table, Distributor);

    public IReadOnlyList<Option> All => [store, application, endpoint, servers, .. credentials.All];

    public string Application(ParseResult parsed) => parsed.GetRequiredValue(application);

    /// <summary>Options of a worker, or of somebody who only looks.</summary>
    public StreamConsumerOptions Read(ParseResult parsed, CommandConsole console, string worker, string stream)
    {
        var options = new StreamConsumerOptions
        {
            ApplicationName = Application(parsed),
            WorkerId = worker,
            Streams = [stream],
            LeaseStore = parsed.GetRequiredValue(store) == Table ? LeaseStoreKind.Table : LeaseStoreKind.Distributor,
        };
        WarnOfOtherStore(parsed, console, options.LeaseStore);
        options.Kinesis.Region = parsed.GetValue<string?>(KinesisOptions.RegionOption);
        if (options.LeaseStore == LeaseStoreKind.Distributor)
            SetServers(options.Distributor, parsed, console);
        else
            SetTable(options, KinesisOptions.Address(
                parsed.GetValue(endpoint), console, "DynamoDB", EndpointVariable, DefaultEndpoint));
        return options;
    }

    /// <summary>Where the lease table is; null: the region's service.</summary>
    public static void SetTable(StreamConsumerOptions options, Uri? address)
    {
        options.Table.Endpoint = address;
        if (address is not { IsLoopback: true })
            return;
        // Whatever listens on loopback is an emulator: it takes any credentials, and has no use for real ones.
        options.Table.Region = "us-east-1";
        options.Table.Credentials = new Amazon.Runtime.BasicAWSCredentials("emulator", "emulator");
    }

    private void WarnOfOtherStore(ParseResult parsed, CommandConsole console, LeaseStoreKind chosen)
    {
        var isTable = chosen == LeaseStoreKind.Table;
        IEnumerable<Option> unused = isTable ? [servers, .. credentials.All] : [endpoint];
        var needed = isTable ? Distributor : Table;
        foreach (var option in unused.Where(option => parsed.GetResult(option) is { Implicit: false }))
            console.Error.WriteLine($"{option.Name} is ignored: it needs {store.Name} {needed}.");
    }

    private void SetServers(DistributorOptions options, ParseResult parsed, CommandConsole console)
    {
        var asked = ServerListOption.Read(parsed.GetValue(servers), console);
        var shown = credentials.Read(parsed, console, asked);
        (options.Servers, options.AuthorityPath) = ([.. asked], shown.AuthorityPath);
        (options.Token, options.TokenFile) = (shown.Token, shown.TokenFile);
        (options.CertificatePath, options.KeyPath) = (shown.CertificatePath, shown.KeyPath);
    }
}
