using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Divvy.Configuration;
using Divvy.Gateway;
using Divvy.Node;
using Divvy.Server;
using Divvy.Streams.Consuming;
using Divvy.Streams.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Packages.Tests.Pages;

/// <summary>The configuration reference lists what the binder reads, with the defaults and the summaries of the
/// options classes. <c>REWRITE_SCENARIOS=1</c> writes the page.</summary>
public sealed class ConfigurationPageTests
{
    private const string Path = "docs/reference/configuration.md";

    /// <summary>The first is reported as ignored. Controllers set the others.</summary>
    private static readonly string[] notForUsers =
        ["Divvy:Namespace", "Divvy:Server:NamespaceConfig:LaidOut", "Divvy:Server:NamespaceConfig:Deleting"];

    private readonly Dictionary<Type, string> listedAt = [];

    [Fact]
    public void Page_ListsEverySetting()
    {
        var builder = WebApplication.CreateSlimBuilder().AddShardNode("game");
        builder.Services.AddDivvyServer().AddShardGateway("game").AddEntityClient("game");
        builder.Services.AddStreamConsumer<IRecordProcessor>(_ => { });
        var sections = builder.Services.Where(service => service.ServiceType == typeof(SettingsSection))
            .Select(service => (SettingsSection)service.ImplementationInstance!)
            .OrderBy(section => Page.Text(Path).IndexOf($"`{section.Path}`", StringComparison.Ordinal));

        var page = string.Concat(
            sections.SelectMany(section => Describe(section.Binder, section.Path, [.. section.Types.Select(Activator.CreateInstance)!])));

        Page.ShouldEndWith(Path, nameof(ConfigurationPageTests), page);
        page.Split('\n').Where(row => row.EndsWith("||", StringComparison.Ordinal) || row.Contains("| One of")).ShouldBeEmpty("an option has no summary");
    }

    /// <summary>A table for the options of one section, and then the tables of its subsections.</summary>
    private List<string> Describe(SettingsBinder binder, string path, object[] options)
    {
        List<string> table = [$"\n## {path}\n\n|Setting|Default|Meaning|\n|---|---|---|\n"], below = [];
        var settings = options.SelectMany(owner => binder.SettingsOf(owner.GetType()).Select(property => (owner, property)))
            .Where(setting => !notForUsers.Contains($"{path}:{setting.property.Name}"));
        foreach (var (owner, property) in settings.DistinctBy(setting => setting.property.Name))
        {
            var (value, type) = (property.GetValue(owner), property.PropertyType);
            if (!binder.IsObject(type))
            {
                table.Add($"|`{property.Name}`|{Format(value)}|{SummaryOf(property)}|\n");
                continue;
            }

            var own = $"{path}:{property.Name}";
            if (listedAt.TryAdd(type, own))
                below.AddRange(Describe(binder, own, [value ?? Activator.CreateInstance(type)!]));
            table.Add($"|[`{property.Name}`](#{listedAt[type].Replace(":", "").ToLowerInvariant()})||{SummaryOf(property)}|\n");
        }

        return [.. table, .. below];
    }

    private static string Format(object? value) => value switch
    {
        null => "",
        string name when name.EndsWith($"-{Environment.ProcessId}", StringComparison.Ordinal) => "",
        TimeSpan time when time.Ticks % TimeSpan.TicksPerSecond != 0 => $"{time.TotalMilliseconds}ms",
        TimeSpan time when time.Ticks == 0 || time.Ticks % TimeSpan.TicksPerMinute != 0 => $"{time.TotalSeconds}s",
        TimeSpan time => time.Ticks % TimeSpan.TicksPerHour != 0 ? $"{time.TotalMinutes}m" : $"{time.TotalHours}h",
        bool flag => flag ? "true" : "false",
        IEnumerable items and not string => string.Join(',', items.Cast<object>()),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture)!,
    };

    private static string SummaryOf(PropertyInfo property)
    {
        var type = property.DeclaringType!;
        var summary = XDocument.Load(System.IO.Path.ChangeExtension(type.Assembly.Location, "xml")).Descendants("member")
            .FirstOrDefault(member => member.Attribute("name")!.Value == $"P:{type.FullName}.{property.Name}")?.Element("summary");
        var text = string.Concat(summary?.Nodes().Select(node => node switch
        {
            XElement element when element.Attribute("cref") is { } target => $"`{target.Value.Split('(', '`')[0].Split('.')[^1]}`",
            XElement element => $"`{element.Value}{element.Attribute("langword")?.Value}`",
            _ => ((XText)node).Value,
        }) ?? []);
        var sentences = Regex.Split(Regex.Replace(text, @"\s+", " ").Trim(), @"(?<=\.) (?=[A-Z`])");
        // A default that is no value is computed, and only the summary can tell it.
        var hasNoValue = Format(property.GetValue(Activator.CreateInstance(property.ReflectedType!))) == "";
        var values = (Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType) is { IsEnum: true } choice
            ? $" One of {string.Join(", ", Enum.GetNames(choice))}."
            : "";
        var kept = sentences.Where(sentence => !RepeatsTheDefault(sentence, hasNoValue));
        return string.Join(' ', kept).Replace("|", "\\|") + values;
    }

    /// <summary>The default has its own column. A sentence that also explains it stays.</summary>
    private static bool RepeatsTheDefault(string sentence, bool hasNoValue) =>
        sentence is "Default: none." or "Default: null." || (!hasNoValue && Regex.IsMatch(sentence, @"^Default: \S+( \S+)?\.$"));
}
