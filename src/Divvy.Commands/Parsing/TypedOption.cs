using System.CommandLine;
using System.CommandLine.Parsing;
using Divvy.Client.Etcd;
using Divvy.Server.Addresses;

namespace Divvy.Commands.Parsing;

/// <summary>Makes options whose values have a type of their own, with their own error sentences.</summary>
internal static class TypedOption
{
    public static Option<bool> Flag(string name, string description) => new(name) { Description = description };

    public static Option<string?> Text(string name, string helpName, string description) =>
        new(name) { Description = description, HelpName = helpName };

    public static Option<string> Text(string name, string standard, string helpName, string description) =>
        Value(name, standard, helpName, description);

    /// <summary>An option of a type that the parser knows.</summary>
    public static Option<T> Value<T>(string name, T standard, string helpName, string description) =>
        new(name) { Description = description, HelpName = helpName, DefaultValueFactory = _ => standard };

    public static Option<Duration> Duration(string name, Duration standard, string description) =>
        Of(name, standard, "DURATION", description, Parsing.Duration.TryParse);

    public static Option<Duration?> OptionalDuration(string name, string description) =>
        new(name)
        {
            Description = description,
            HelpName = "DURATION",
            CustomParser = result => Read<Duration>(result, Parsing.Duration.TryParse),
        };

    public static Option<ListenAddress> Listen(string name, ListenAddress standard, string description) =>
        Of(name, standard, "ADDR", description, ListenAddress.TryParse);

    public static Option<ServerList?> Servers(string name, string description) =>
        Of<ServerList>(name, "ADDR[,ADDR]", description, ServerList.TryParse);

    /// <summary>An option that is null when it was not given.</summary>
    public static Option<T?> Of<T>(string name, string helpName, string description, TryParse<T> parse) =>
        new(name)
        {
            Description = description,
            HelpName = helpName,
            CustomParser = result => Read<T>(result, parse),
        };

    /// <summary>An option that has a default.</summary>
    public static Option<T> Of<T>(string name, T standard, string helpName, string description, TryParse<T> parse)
        where T : struct
    {
        var option = Value(name, standard, helpName, description);
        option.CustomParser = result => Read(result, parse);
        return option;
    }

    /// <summary>Rejects values that could be parsed but are not allowed.</summary>
    public static Option<T> Require<T>(this Option<T> option, Func<T, bool> isAllowed, string error)
    {
        option.Validators.Add(result =>
        {
            if (!result.Errors.Any() && !isAllowed(result.GetValueOrDefault<T>()))
                result.AddError(error);
        });
        return option;
    }

    /// <summary>A positive number of bytes.</summary>
    public static Option<long> Bytes(string name, long standard, string description) =>
        Value(name, standard, "BYTES", description).Require(bytes => bytes >= 1, $"{name} must be at least 1.");

    /// <summary>Endpoints of an etcd; without a port it is 2379.</summary>
    public static Option<ServerList?> Etcd(string name, string description, string loginFlags = "--user") =>
        new(name)
        {
            Description = description,
            HelpName = "ENDPOINTS",
            CustomParser = result =>
            {
                try
                {
                    return new ServerList(EtcdEndpoints.Parse(result.Tokens[0].Value));
                }
                catch (FormatException failure)
                {
                    var hasUser = result.Tokens[0].Value.Contains('@', StringComparison.Ordinal);
                    result.AddError($"{name}: {failure.Message}{(hasUser ? $" (see {loginFlags})" : "")}");
                    return null;
                }
            },
        };

    /// <summary>A whole number within limits.</summary>
    public static Option<int> Number(string name, int standard, int least, int most, string description)
    {
        var option = Value(name, standard, "N", description);
        option.Validators.Add(InRange(name, least, most));
        return option;
    }

    public static Option<int?> OptionalNumber(string name, int least, int most, string description)
    {
        var option = new Option<int?>(name) { Description = description, HelpName = "N" };
        option.Validators.Add(InRange(name, least, most));
        return option;
    }

    /// <summary>Refuses whole numbers outside of the limits.</summary>
    public static Action<OptionResult> InRange(string name, int least, int most) => result =>
    {
        if (result.Errors.Any() || result.Tokens is not [var typed] || NumberText.Read(typed.Value) is not { } value)
            return;
        if (value < least || value > most)
            result.AddError($"{name} {typed.Value} is out of range: {least} to {most}.");
    };

    /// <summary>The parts of a list with commas; none where nothing was typed.</summary>
    public static string[] Split(string? list) =>
        list?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];

    private static T? Read<T>(ArgumentResult result, TryParse<T> parse)
    {
        if (parse(result.Tokens[0].Value, out var value, out var error))
            return value;
        result.AddError(error);
        return default;
    }
}
