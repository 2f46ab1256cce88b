using System.Globalization;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;

namespace Divvy.Entities.Generator;

/// <summary>The <c>[RetryPolicy]</c> and <c>[Throws]</c> attributes of one method.</summary>
internal sealed class FailureDeclaration
{
    private const double DayMs = 86_400_000;
    private const double LongestMs = 3650 * DayMs;

    private static readonly Regex duration = new(@"^\s*(?:([0-9]+(?:\.[0-9]+)?)\s*(ms|s|m|h|d)\s*)+$");

    private static readonly Dictionary<string, double> unitMs =
        new() { ["ms"] = 1, ["s"] = 1000, ["m"] = 60_000, ["h"] = 3_600_000, ["d"] = DayMs };

    private readonly Dictionary<string, TypedConstant> settings;
    private readonly List<ExceptionShape> declared;
    private readonly List<ITypeSymbol> final;
    private readonly string? schedule;

    public FailureDeclaration(EntityClass entity, IMethodSymbol method)
    {
        var own = EntityClass.Declarations(method).SelectMany(one => one.GetAttributes()).ToList();
        var policy = own.Concat(entity.Own.SelectMany(type => type.GetAttributes()))
            .FirstOrDefault(one => EntityClass.Is(one.AttributeClass, EntityClass.Library, "RetryPolicyAttribute"));
        settings = policy?.NamedArguments.ToDictionary(one => one.Key, one => one.Value) ?? [];
        schedule = policy is null ? null : ReadSchedule();
        final = ReadFinal();
        declared =
        [
            .. own.Select(one => one.AttributeClass)
                .Where(type => EntityClass.Is(type, EntityClass.Library, "ThrowsAttribute"))
                .Select(type => type!.TypeArguments[0]).OfType<INamedTypeSymbol>()
                .OrderByDescending(type => ExceptionShape.BasesOf(type).Count())
                .Select(type => new ExceptionShape(type)),
        ];
        Problems.AddRange(declared.Select(one => one.Problem).OfType<string>());
    }

    /// <summary>Each continues a sentence that begins with the method's name.</summary>
    public List<string> Problems { get; } = [];

    /// <summary>The expression that creates its <c>FailurePolicy</c>; null: it declares nothing.</summary>
    public string? ToSource()
    {
        if (schedule is null && declared.Count == 0)
            return null;
        var types = string.Join(", ", final.Select(type => $"typeof({EntitySource.Name(type)})"));
        var exceptions = string.Join(", ", declared.Select(one => one.ToSource()));
        return $"new {EntitySource.Library}.FailurePolicy({schedule ?? "null"},"
            + $" new global::System.Type[] {{ {types} }},"
            + $" new {EntitySource.Library}.DeclaredException[] {{ {exceptions} }})";
    }

    private string ReadSchedule()
    {
        var attempts = settings.TryGetValue("Attempts", out var count) ? count.Value as int? : null;
        if (attempts < 1)
            Problems.Add("has a retry policy whose Attempts is less than 1");
        var firstMs = ReadDuration("FirstDelay");
        var maxMs = ReadDuration("MaxDelay");
        if (maxMs > 0 && maxMs < firstMs)
            Problems.Add("has a retry policy whose MaxDelay is less than its FirstDelay");
        long[] values = [attempts.GetValueOrDefault(), ReadDuration("For"), firstMs, maxMs];
        var arguments = values.Select(value => value.ToString(CultureInfo.InvariantCulture));
        return $"new {EntitySource.Library}.RetrySchedule({string.Join(", ", arguments)})";
    }

    /// <summary>In milliseconds; 0: it is not set.</summary>
    private long ReadDuration(string name)
    {
        if (!settings.TryGetValue(name, out var setting) || setting.Value is not string text)
            return 0;
        var parts = duration.Match(text).Groups;
        var totalMs = parts[1].Captures.Cast<Capture>()
            .Select((number, index) => ToMilliseconds(number.Value, parts[2].Captures[index].Value)).Sum();
        if (totalMs is >= 1 and <= LongestMs)
            return (long)totalMs;
        Problems.Add($"has a retry policy whose {name} is not a duration from 1ms to 3650d, such as 30s, 1h30m or 7d");
        return 0;
    }

    private static double ToMilliseconds(string number, string unit) =>
        double.TryParse(number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var value)
            ? value * unitMs[unit]
            : double.NaN;

    private List<ITypeSymbol> ReadFinal()
    {
        settings.TryGetValue("Final", out var setting);
        if (setting is not { Kind: TypedConstantKind.Array, IsNull: false })
            return [];
        var types = setting.Values.Select(one => one.Value).OfType<ITypeSymbol>().ToList();
        foreach (var type in types.Where(type => !ExceptionShape.BasesOf(type).Any(ExceptionShape.IsException)))
            Problems.Add($"has a retry policy whose Final lists {type.ToDisplayString()}, which is not an exception");
        return types;
    }
}
