using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Divvy.Client.Calls.Json;

/// <summary>Creates the objects of a type whose constructor cannot get its real arguments. It gets default ones,
/// because it runs the initializers. Those that have run remain if it then rejects these arguments.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimming.InspectsOnly)]
[UnconditionalSuppressMessage("Trimming", "IL2077", Justification = Trimming.InspectsOnly)]
internal sealed class DefaultFactory
{
    private readonly Type type;
    private readonly object?[]? arguments;
    private bool throws;
    private bool setsNothing;

    /// <param name="type">The type.</param>
    /// <param name="constructor">Null: the one with the fewest parameters.</param>
    public DefaultFactory(Type type, ConstructorInfo? constructor = null)
    {
        this.type = type;
        const BindingFlags All = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
        Constructor = constructor ?? type.GetConstructors(All).MinBy(one => one.GetParameters().Length);
        arguments = Constructor is null ? null : Initializers.DefaultsOf(Constructor);
    }

    /// <summary>Null: a struct has none.</summary>
    public ConstructorInfo? Constructor { get; }

    public object Create()
    {
        try
        {
            if (!throws)
                return Constructor?.Invoke(arguments) ?? RuntimeHelpers.GetUninitializedObject(type);
        }
        catch (Exception failure) when (failure is TargetInvocationException or NotSupportedException)
        {
            throws = true;
        }

        var created = RuntimeHelpers.GetUninitializedObject(type);
        try
        {
            if (!setsNothing)
                Constructor?.Invoke(created, arguments);
        }
        catch (Exception failure) when (failure is TargetInvocationException or NotSupportedException)
        {
            // An exception for each object is too slow to pay for nothing.
            setsNothing = TypeLayout.Fields(type).All(field => Initializers.IsUnset(field.GetValue(created)));
        }

        return created;
    }
}
