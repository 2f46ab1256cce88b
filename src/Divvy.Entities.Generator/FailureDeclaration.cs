using System.Globalization;
using Microsoft.CodeAnalysis;

namespace Divvy.Entities.Generator;

/// <summary>The <c>[RetryPolicy]</c> and <c>[Throws]</c> attributes of one method.</summary>
internal sealed class FailureDeclaration
{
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
        if (Durations.ToMilliseconds(text) is { } totalMs)
            return totalMs;
        Problems.Add($"has a retry policy whose {name} {Durations.Rule}");
        return 0;
    }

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
