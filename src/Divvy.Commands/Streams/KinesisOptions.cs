using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Server.Addresses;
using Divvy.Streams.Kinesis;

namespace Divvy.Commands.Streams;

/// <summary>Which Kinesis and which stream a command is about: options that all commands to a stream have.</summary>
internal sealed class KinesisOptions
{
    public const string EndpointVariable = "DIVVY_KINESIS_ENDPOINT";
    public const string RegionOption = "--region";
    public const string DefaultStream = "divvy-experiment";

    /// <summary>The word for the service itself.</summary>
    public const string Service = "aws";

    /// <summary>Where <c>divvy stream emulator</c> serves unless told otherwise.</summary>
    private const string DefaultEndpoint = "http://127.0.0.1:4567/";

    private readonly Option<string?> endpoint = TypedOption.Text(
        "--endpoint", $"URL|{Service}",
        $"The Kinesis address, or '{Service}' for the region's service. Default: {EndpointVariable}, or "
            + $"{DefaultEndpoint} (the emulator's).");

    private readonly Option<string?> region = TypedOption.Text(
        RegionOption, "REGION", "The AWS region. Default: AWS_REGION, or the profile's region.");

    private readonly Option<string> stream = new("--stream", "-s")
    {
        Description = "The stream.",
        HelpName = "NAME",
        DefaultValueFactory = _ => DefaultStream,
    };

    private readonly Option<Duration> timeout = TypedOption.Duration(
        "--timeout", Duration.Seconds(60), "How long to wait for the stream to change.");

    public IReadOnlyList<Option> All => [stream, endpoint, region, timeout];

    public string Stream(ParseResult parsed) => parsed.GetRequiredValue(stream);

    public TimeSpan Timeout(ParseResult parsed) => parsed.GetValue(timeout).Value;

    /// <exception cref="CommandException">The endpoint is no address, or no region is known.</exception>
    public KinesisClient Open(ParseResult parsed, CommandConsole console)
    {
        var address = Address(
            parsed.GetValue(endpoint), console, "Kinesis", EndpointVariable, DefaultEndpoint);
        try
        {
            // Whatever listens on loopback is an emulator: it takes any credentials, and has no use for real ones.
            var options = address is { IsLoopback: true }
                ? KinesisClientOptions.ForEmulator(address)
                : new KinesisClientOptions { Endpoint = address };
            if (parsed.GetValue(region) is { } name)
                options.Region = name;
            return new KinesisClient(options);
        }
        catch (ArgumentException failure)
        {
            throw new CommandException(ExitCode.Usage, $"{failure.Message} (--endpoint, --region)", failure);
        }
    }

    /// <summary>The address of a service that was said, or its variable has, or the emulator's; null: the region's.
    /// </summary>
    /// <exception cref="CommandException">It is no address.</exception>
    internal static Uri? Address(
        string? given, CommandConsole console, string service, string variable, string standard)
    {
        var text = given ?? (console.Variable(variable) is { Length: > 0 } value ? value : standard);
        if (text == Service)
            return null;
        return ServerList.TryParse(text, out var list, out _) && list!.Servers is [var address]
            ? address
            : throw new CommandException(
                ExitCode.Usage,
                $"'{text}' is not the address of a {service} endpoint: write http://HOST:PORT, or '{Service}'.");
    }
}
