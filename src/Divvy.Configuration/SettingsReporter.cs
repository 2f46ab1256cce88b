using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.Configuration;

/// <summary>Logs every key under <c>Divvy</c> that has no effect or is empty. It is a singleton that the first binding
/// creates, so each key is logged once, and before validation can fail because of it.</summary>
internal sealed partial class SettingsReporter
{
    private static readonly Dictionary<string, string> subsections = new(StringComparer.OrdinalIgnoreCase)
    {
        ["Calls"] = "AddShardCalls",
        ["Consumer"] = "AddStreamConsumer",
        ["Entities"] = "AddEntity",
        ["Gateway"] = "AddShardGateway",
        ["Node"] = "AddShardNode",
        ["Server"] = "AddDivvyServer",
        ["Store"] = "AddShardStore",
    };

    public SettingsReporter(IServiceProvider services)
    {
        Configuration = services.GetService<IConfiguration>();
        if (Configuration is null)
            return;
        var sections = services.GetServices<SettingsSection>().ToList();
        Empty = [.. sections.SelectMany(section => EmptySettings.Find(Configuration, section.Path))];
        if (services.GetService<ILoggerFactory>() is not { } loggers)
            return;
        var logger = loggers.CreateLogger("Divvy.Configuration").Escaped();
        foreach (var path in Empty)
            LogEmpty(logger, path);
        var ignored = sections
            .SelectMany(section => section.FindIgnored(
                Configuration, section.Path == SettingsSection.Root ? [.. subsections.Keys] : []))
            .Concat(services.GetServices<IgnoredSetting>()
                .Where(one => one.Applies() && Configuration.GetSection(one.Path).Exists()));
        foreach (var (path, reason) in ignored.DistinctBy(one => one.Path))
            LogIgnored(logger, LogLevel.Warning, path, reason);
        foreach (var child in Configuration.GetSection(SettingsSection.Root).GetChildren())
        {
            var (path, method) = subsections.TryGetValue(child.Key, out var adds)
                ? (child.Path, adds)
                : (SettingsSection.Root, "AddShardHost or AddShardRouter");
            // Not a warning: several applications may share one file or environment.
            if (!sections.Exists(section => section.Path.Equals(path, StringComparison.OrdinalIgnoreCase)))
                LogIgnored(logger, LogLevel.Information, child.Path, $"the application does not call {method}.");
        }
    }

    public IConfiguration? Configuration { get; }

    /// <summary>The paths of the <see cref="EmptySettings"/>.</summary>
    public IReadOnlyList<string> Empty { get; } = [];

    /// <summary>Warns of options that other options leave without effect.</summary>
    public static void Warn(ILogger logger, IEnumerable<IgnoredSetting> ignored)
    {
        foreach (var (setting, reason) in ignored)
            LogIgnored(logger, LogLevel.Warning, setting, reason);
    }

    [LoggerMessage("{Setting} is ignored: {Reason}")]
    public static partial void LogIgnored(ILogger logger, LogLevel level, string setting, string reason);

    [LoggerMessage(
        LogLevel.Warning,
        "{Setting} is present but empty, so this process may use another store, cluster or secret than it should. Check"
            + " the secret or variable that fills it, or remove the setting.")]
    private static partial void LogEmpty(ILogger logger, string setting);
}
