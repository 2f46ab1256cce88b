using System.Collections.Frozen;
using System.Runtime.CompilerServices;
using Divvy.Client.Storage;
using Divvy.Records;

namespace Divvy.Entities;

/// <summary>A class of entities. Only generated code uses it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class EntityType
{
    private EntityType(string name, EntityMethod[] methods) =>
        (Name, Methods) = (name, methods.ToFrozenDictionary(method => method.Name));

    internal string Name { get; }

    internal FrozenDictionary<string, EntityMethod> Methods { get; }

    public static void Describe<T>(string name, params EntityMethod[] methods)
        where T : Entity => Known<T>.Type = new(name, methods);

    internal static EntityType Of<T>()
        where T : Entity
    {
        if (Known<T>.Type is null)
            RuntimeHelpers.RunModuleConstructor(typeof(T).Module.ModuleHandle);
        return Known<T>.Type ?? throw NotGenerated(typeof(T));
    }

    internal static InvalidOperationException NotGenerated(Type type) => new(
        $"No code was generated for {type}. It must not be abstract, and its project must reference the"
            + " package Divvy.Entities or Divvy.Sdk.");

    internal static Address AddressOf<T>(string key)
        where T : Entity => new() { Type = Of<T>().Name, Key = CheckKey(key) };

    internal static string CheckKey(string key)
    {
        ShardTransaction.CheckText(key);
        return key;
    }

    private static class Known<T>
    {
        public static EntityType? Type { get; set; }
    }
}
