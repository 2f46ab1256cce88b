using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace Divvy.EntityFrameworkCore;

/// <summary>Takes the place of a navigation that is not loaded, until it is disposed.</summary>
internal sealed class StandIn : IDisposable
{
    private readonly object owner;
    private readonly FieldInfo member;
    private readonly object? original;
    private readonly object? value;
    private readonly IEnumerable? elements;

    private StandIn(NavigationEntry navigation, FieldInfo member, object? value)
    {
        this.member = member;
        this.value = value;
        owner = navigation.EntityEntry.Entity;
        original = member.GetValue(owner);
        elements = navigation.Metadata.IsCollection ? value as IEnumerable : null;
        member.SetValue(owner, value);
    }

    /// <summary>True if the navigation was assigned, or if its elements are no longer the one null.</summary>
    public bool IsChanged =>
        member.GetValue(owner) != value || elements?.Cast<object?>().ToList() is not (null or [null]);

    /// <summary>Returns null if the navigation has no field, or if its type does not allow a stand-in.</summary>
    /// <param name="navigation">The navigation.</param>
    /// <param name="isNull">False for a collection whose only element is null, or for a blank single child.</param>
    public static StandIn? TryInstall(NavigationEntry navigation, bool isNull)
    {
        // The field bypasses the application's setter, and the notifications of proxies.
        if (navigation.Metadata.FieldInfo is not { } member)
            return null;
        try
        {
            return new(navigation, member, isNull ? null : Create(navigation));
        }
        catch (Exception)
        {
            // The type is abstract, or it is a collection that needs arguments or rejects null.
            return null;
        }
    }

    public void Dispose() => member.SetValue(owner, original);

    private static object Create(NavigationEntry navigation)
    {
        if (navigation.Metadata.GetCollectionAccessor() is not { } accessor)
            return RuntimeHelpers.GetUninitializedObject(navigation.Metadata.TargetEntityType.ClrType);
        var collection = accessor.Create();
        accessor.AddStandalone(collection, null!);
        return collection;
    }
}
