using System.Buffers;
using System.Reflection;
using Divvy.Client.Storage;
using Divvy.PostgreSql.Projections;
using Divvy.StorageFormats.Shapes;

namespace Divvy.Types.Tests.Checking;

/// <summary>An instance that runs one generated version. It reads and writes states as an entity does.</summary>
internal sealed class Build
{
    private readonly ShardStoreOptions options = new();
    private readonly Type version;
    private readonly Type state;

    public Build(Assembly assembly, string name)
    {
        Name = name;
        version = assembly.GetType($"{name}.Version")!;
        state = assembly.GetType($"{name}.State")!;
        Call(version.GetMethod("Declare")!, options);
        Shapes = new(options);
        Shapes.Declare(() => [new(PlaceKind.State, "Order") { Type = state }]);
    }

    public string Name { get; }

    public NamespaceShapes Shapes { get; }

    /// <summary>A member of its code that stands for another one.</summary>
    public (int Member, int StandsFor)? Renamed { get; init; }

    /// <summary>One of its values. After the last, it returns new states.</summary>
    public object Make(int number) => Call(version.GetMethod("Make")!, number)!;

    /// <summary>What each member of a state means.</summary>
    public Dictionary<int, string> Show(object value)
    {
        var meanings = (Dictionary<int, string>)Call(version.GetMethod("Show")!, value)!;
        if (Renamed is var (member, standsFor) && meanings.Remove(member, out var meaning))
            meanings[standsFor] = meaning;
        return meanings;
    }

    /// <summary>Reads a state into a holder, which keeps its unknown members.</summary>
    public object Read(object holder, byte[] bytes) =>
        Call(Generic(nameof(KeptMembers.Read)), holder, new StateKey("key", "Order"), new StoredValue(bytes, 0), options)!;

    /// <summary>Null: the write is rejected.</summary>
    public byte[]? TryWrite(object holder, object value)
    {
        var output = new ArrayBufferWriter<byte>();
        try
        {
            Call(Generic(nameof(KeptMembers.Write)), holder, output, value, options);
            return output.WrittenSpan.ToArray();
        }
        catch (Exception rejection) when (rejection is NotSupportedException or InvalidOperationException or ShardStoreException)
        {
            return null;
        }
    }

    /// <summary>The JSON that a projection writes for a state; null: it fails.</summary>
    public string? TryProject(object value)
    {
        try
        {
            return new RowShape(state, options.Serializer).ToJson(value).GetRawText();
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return null;
        }
    }

    private static object? Call(MethodInfo method, params object[] arguments) =>
        method.Invoke(null, BindingFlags.DoNotWrapExceptions, binder: null, arguments, culture: null);

    private MethodInfo Generic(string name) => typeof(KeptMembers).GetMethod(name)!.MakeGenericMethod(state);
}
