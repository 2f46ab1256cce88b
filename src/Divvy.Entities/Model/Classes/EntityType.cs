using System.Collections.Frozen;
using System.Runtime.CompilerServices;
using Divvy.Client.Storage;
using Divvy.Records;

namespace Divvy.Entities;

/// <summary>A class of entities. Only generated code uses it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class EntityType
{
    private EntityType(string name, EntityTraits traits, EntityMethod[] methods)
    {
        Name = name;
        Traits = traits;
        Methods = methods.ToFrozenDictionary(method => method.Name);
    }

    internal EntityTraits Traits { get; }

    internal string Name { get; }

    internal FrozenDictionary<string, EntityMethod> Methods { get; }

    public static void Describe<T>(string name, params EntityMethod[] methods)
        where T : class, IEntityContract => Describe<T>(name, new EntityTraits(), methods);

    public static void Describe<T>(string name, EntityTraits traits, params EntityMethod[] methods)
        where T : class, IEntityContract => Known<T>.Type = new(name, traits, methods);

    internal static EntityType Of<T>()
        where T : class, IEntityContract
    {
        if (Known<T>.Type is null)
            RuntimeHelpers.RunModuleConstructor(typeof(T).Module.ModuleHandle);
        return Known<T>.Type ?? throw NotGenerated(typeof(T));
    }

    internal static InvalidOperationException NotGenerated(Type type) => new(
        $"No code was generated for {type}. It must not be abstract or generic, and its project must reference the"
            + " package Divvy.Entities or Divvy.Sdk.");

    internal static Address AddressOf<T>(string key)
        where T : class, IEntityContract => new() { Type = Of<T>().Name, Key = Of<T>().CheckKey(key) };

    /// <summary>Returns the key as the class spells it.</summary>
    /// <exception cref="ArgumentException">It cannot be a key of the class.</exception>
    internal string CheckKey(string key)
    {
        ShardTransaction.CheckText(key);
        return Traits.KeyType is not { } type ? key : KeyText.Normalize(key, type) ?? throw new ArgumentException(
            LogText.Escape($"The keys of {Name} are of the type {type.Name}, and '{key}' is not."), nameof(key));
    }

    private static class Known<T>
    {
        public static EntityType? Type { get; set; }
    }
}
