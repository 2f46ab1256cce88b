using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Divvy.Commands.Parsing;
using Divvy.Coordination.Admin;
using Divvy.Coordination.Layout;
using Divvy.Core.Assignment;
using Divvy.Core.Planning;

namespace Divvy.Cli.Admin;

/// <summary>The settings of a namespace as options, shared by the commands that create or change one. An option that
/// was not given is omitted, so that the server's default or the current value applies.</summary>
internal sealed class NamespaceOptions
{
    private readonly Option<int?> shards = TypedOption.OptionalNumber(
        "--shards", 1, 1_000_000, "The number of shards. It can grow while the service runs, but not shrink.");
    private readonly Option<string?> layout = Word(
        "--layout",
        ["fixed", "ranges", "listed"],
        "fixed: equal key ranges. ranges: key ranges that split and merge by load. listed: shards added and finished"
            + " by name. Can't be changed later.");

    private readonly Option<string?> mode = Word(
        "--mode",
        NamespaceSettings.WordsOf<OwnershipMode>(),
        "exclusive: never two owners. affinity: availability first. Can't be changed later.");
    private readonly Option<string?> strategy = Word(
        "--strategy", NamespaceSettings.WordsOf<PlacementStrategy>(), "How shards are placed.");

    private readonly (NamespaceSetting Setting, Option Option)[] numbers =
    [
        .. from setting in NamespaceSettings.Numbers
           where setting.Flag is not null
           orderby !setting.IsServerFlag
           select (setting, OptionOf(setting)),
    ];

    /// <summary>Options of what may be set when a namespace comes to be.</summary>
    public IEnumerable<Option> ForCreation => [layout, shards, mode, .. ForChange.Except([shards])];

    /// <summary>Options of what may change later.</summary>
    public IEnumerable<Option> ForChange => [shards, strategy, .. numbers.Select(one => one.Option)];

    /// <summary>As <see cref="ForCreation"/>, without what a server has for all.</summary>
    public IEnumerable<Option> ForServer =>
        [shards, mode, strategy, .. numbers.Where(one => one.Setting.IsServerFlag).Select(one => one.Option)];

    public NamespaceConfig Config(ParseResult parsed)
    {
        var standard = new NamespaceConfig();
        var config = standard with
        {
            Shards = parsed.GetValue(shards) ?? standard.Shards,
            Mode = ValueOf(parsed.GetValue(mode), standard.Mode),
            Strategy = ValueOf(parsed.GetValue(strategy), standard.Strategy),
        };
        foreach (var (setting, option) in numbers.Where(one => one.Setting.IsServerFlag))
            config = Number(parsed, option) is { } value ? setting.Set(config, value) : config;
        return config;
    }

    public NamespaceCreate Creation(string name, ParseResult parsed) =>
        Body(parsed).Deserialize(AdminJson.Default.NamespaceCreate)! with
        {
            Name = name,
            Layout = parsed.GetValue(layout),
            Shards = parsed.GetValue(shards),
            Mode = parsed.GetValue(mode),
        };

    public NamespaceChange Change(ParseResult parsed) =>
        Body(parsed).Deserialize(AdminJson.Default.NamespaceChange)! with { Shards = parsed.GetValue(shards) };

    private JsonObject Body(ParseResult parsed)
    {
        var body = new JsonObject { ["strategy"] = parsed.GetValue(strategy) };
        foreach (var (setting, option) in numbers)
            body[setting.Name] = Number(parsed, option);
        return body;
    }

    private static Option OptionOf(NamespaceSetting setting)
    {
        var (name, help) = setting.Flag!.Value;
        return setting.IsDuration
            ? TypedOption.OptionalDuration(name, help)
            : TypedOption.OptionalNumber(name, setting.ZeroIsOff ? 0 : setting.Least, setting.Most, help);
    }

    private static int? Number(ParseResult parsed, Option option) => option is Option<Duration?> duration
        ? (int?)parsed.GetValue(duration)?.Value.TotalMilliseconds
        : parsed.GetValue((Option<int?>)option);

    private static T ValueOf<T>(string? word, T standard)
        where T : struct, Enum =>
        Enum.GetValues<T>().FirstOrDefault(value => NamespaceSettings.ToWord(value) == word, standard);

    private static Option<string?> Word(string name, string[] words, string description) =>
        new Option<string?>(name) { Description = description, HelpName = string.Join('|', words) }
            .AcceptOnlyFromAmong(words);
}
