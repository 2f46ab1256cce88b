using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.Configuration;

namespace Divvy.Configuration;

/// <summary>Copies a configuration section into an options object, and finds the keys that have no effect.</summary>
/// <remarks>It replaces .NET's binder, which reads <c>30</c> as 30 days, skips unknown keys and invalid list items, and
/// is not trim-safe. Every type is registered by a generic method, so the trimmer keeps its properties; a property of
/// any other type can only be set in code. Thread-safe once the types are registered.</remarks>
internal sealed class SettingsBinder
{
    public const DynamicallyAccessedMemberTypes Members =
        DynamicallyAccessedMemberTypes.PublicProperties | DynamicallyAccessedMemberTypes.PublicParameterlessConstructor;

    private readonly Dictionary<Type, Func<IConfigurationSection, object?, object?>> readers = [];
    private readonly Dictionary<Type, (Func<object> Create, PropertyInfo[] Properties)> objects = [];

    public SettingsBinder()
    {
        readers[typeof(string)] = (section, current) => TextOf(section) ?? current;
        readers[typeof(IDictionary<string, string>)] = (section, current) => ReadDictionary(section, current);
        Value(Durations.Parse);
        Converted<bool>(new BooleanConverter(), "true or false");
        Converted<int>(new Int32Converter(), "a whole number up to 2147483647");
        Converted<long>(new Int64Converter(), "a whole number");
        Converted<double>(new DoubleConverter(), "a number");
        Converted<DateTimeOffset>(new DateTimeOffsetConverter(), "a time such as 2030-01-31T12:00:00Z");
        Converted<Uri>(new UriTypeConverter(), "a URL");
        List(text => text);
    }

    /// <summary>Registers a type whose properties are settings.</summary>
    public SettingsBinder Object<[DynamicallyAccessedMembers(Members)] T>()
        where T : class
    {
        var properties = typeof(T).GetProperties(BindingFlags.Public | BindingFlags.Instance);
        objects[typeof(T)] = (Activator.CreateInstance<T>, properties);
        return this;
    }

    /// <summary>Registers a type that is written as one text.</summary>
    /// <param name="parse">Throws a <see cref="FormatException"/> that says what a valid value looks like.</param>
    public SettingsBinder Value<T>(Func<string, T> parse)
    {
        readers[typeof(T)] = (section, current) =>
            TextOf(section)?.Trim() is { Length: > 0 } text ? parse(text) : current;
        return this;
    }

    /// <summary>Registers lists of a type: an array, or one text with commas.</summary>
    public SettingsBinder List<T>(Func<string, T> parse)
    {
        readers[typeof(IList<T>)] = readers[typeof(IReadOnlyList<T>)] = (section, current) =>
            ItemsOf(section) is [_, ..] items
                ? (current as IEnumerable<T> ?? []).Concat(items.Select(parse)).ToList()
                : current;
        return this;
    }

    public IEnumerable<string> NamesOf(Type type) => objects[type].Properties.Select(property => property.Name);

    /// <summary>The properties that can be set in the configuration.</summary>
    public IEnumerable<PropertyInfo> SettingsOf(Type type) => objects[type].Properties.Where(IsBindable);

    public bool IsObject(Type type) => objects.ContainsKey(type);

    /// <summary>Sets the properties that the section names, except <paramref name="skipped"/>.</summary>
    /// <returns>One sentence for each invalid value, which begins with its setting.</returns>
    public List<string> Bind(IConfigurationSection section, object options, params string[] skipped)
    {
        var errors = new List<string>();
        foreach (var child in section.GetChildren())
        {
            if (Find(options.GetType(), child.Key) is not { } property || !IsBindable(property)
                || skipped.Contains(property.Name))
                continue;
            try
            {
                if (Read(child, property.PropertyType, property.GetValue(options), errors) is { } value
                    && property.SetMethod is { IsPublic: true })
                    property.SetValue(options, value);
            }
            catch (Exception failure) when (failure is FormatException or OverflowException)
            {
                errors.Add($"{child.Path}: {failure.Message}");
            }
        }
        return errors;
    }

    /// <summary>The keys of a section that no property takes.</summary>
    /// <param name="section">The section.</param>
    /// <param name="types">All options classes that share it.</param>
    /// <param name="otherNames">Keys that something else reads.</param>
    public IEnumerable<IgnoredSetting> FindIgnored(IConfigurationSection section, Type[] types, string[] otherNames)
    {
        foreach (var child in section.GetChildren())
        {
            if (otherNames.Contains(child.Key, StringComparer.OrdinalIgnoreCase))
                continue;
            var property = types.Select(type => Find(type, child.Key)).FirstOrDefault(found => found is not null);
            if (property is null)
            {
                var nearest = NearestName.Find(child.Key, types.SelectMany(NamesOf).Concat(otherNames));
                yield return new(child.Path, $"there is no setting '{child.Key}'. Did you mean '{nearest}'?");
            }
            else if (!IsBindable(property))
            {
                yield return new(child.Path, "it can only be set in code.");
            }
            else if (objects.ContainsKey(property.PropertyType))
            {
                foreach (var ignored in FindIgnored(child, [property.PropertyType], []))
                    yield return ignored;
            }
        }
    }

    /// <summary>The items of an array or of a text with commas.</summary>
    public static List<string> ItemsOf(IConfigurationSection section) =>
    [
        .. (string.IsNullOrEmpty(section.Value) ? section.GetChildren().Select(TextOf) : [section.Value])
            .SelectMany(text => (text ?? "").Split(',', StringSplitOptions.TrimEntries))
            .Where(item => item.Length > 0),
    ];

    private static string? TextOf(IConfigurationSection section) =>
        section.Value is null && section.GetChildren().Any()
            ? throw new FormatException("expected one value, but found a list or an object.")
            : section.Value;

    private static Dictionary<string, string> ReadDictionary(IConfigurationSection section, object? current)
    {
        if (!string.IsNullOrEmpty(section.Value))
            throw new FormatException("expected an object with names and values.");
        var entries = current is IDictionary<string, string> known ? new Dictionary<string, string>(known) : [];
        foreach (var entry in section.GetChildren().Where(entry => entry.Value is not null))
            entries[entry.Key] = entry.Value!;
        return entries;
    }

    /// <summary>Also reads the spellings of other systems and of the command line, such as <c>TRIM_HORIZON</c> and
    /// <c>begin-anew</c>.</summary>
    private static object ParseEnum(Type type, string text)
    {
        var joined = string.Concat(text.Split('_', '-'));
        var name = Array.Find(Enum.GetNames(type), name => name.Equals(joined, StringComparison.OrdinalIgnoreCase));
        return Enum.TryParse(type, name ?? text, ignoreCase: true, out var value)
            ? value
            : throw new FormatException($"'{text}' is not one of {string.Join(", ", Enum.GetNames(type))}.");
    }

    private static Type WithoutNullable(Type type) => Nullable.GetUnderlyingType(type) ?? type;

    private void Converted<T>(TypeConverter converter, string expected) => Value(text =>
    {
        try
        {
            return (T)converter.ConvertFromInvariantString(text)!;
        }
        catch (Exception failure) when (failure is ArgumentException or FormatException)
        {
            throw new FormatException($"'{text}' is not {expected}.", failure);
        }
    });

    private PropertyInfo? Find(Type type, string key) => Array.Find(
        objects[type].Properties, property => property.Name.Equals(key, StringComparison.OrdinalIgnoreCase));

    private bool IsBindable(PropertyInfo property) =>
        objects.ContainsKey(property.PropertyType)
        || (property.SetMethod is { IsPublic: true } && WithoutNullable(property.PropertyType) is var type
            && (type.IsEnum || readers.ContainsKey(type)));

    private object? Read(IConfigurationSection section, Type type, object? current, List<string> errors)
    {
        type = WithoutNullable(type);
        if (readers.TryGetValue(type, out var read))
            return read(section, current);
        if (type.IsEnum)
            return TextOf(section) is { Length: > 0 } text ? ParseEnum(type, text) : current;
        if (!section.GetChildren().Any())
        {
            // The value is not repeated: it may be a token.
            return string.IsNullOrEmpty(section.Value)
                ? current
                : throw new FormatException($"expected an object with {string.Join(", ", NamesOf(type))}.");
        }
        current ??= objects[type].Create();
        errors.AddRange(Bind(section, current));
        return current;
    }
}
