using System.Reflection;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Query;
using Microsoft.EntityFrameworkCore.Storage;

namespace Divvy.EntityFrameworkCore;

/// <summary>Creates objects for new rows, whichever constructors their class has.</summary>
internal static class RowFactory
{
    private const BindingFlags AnyInstance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>Creates a row that is not tracked yet. Parameters other than its key get default values.</summary>
    public static object Create(DbContext context, IEntityType type, object? id = null)
    {
        // Such a model tracks only its own proxies, or classes that notify it themselves.
        if (type.GetChangeTrackingStrategy() != ChangeTrackingStrategy.Snapshot)
        {
            var materialize = context.GetService<IStructuralTypeMaterializerSource>().GetEmptyMaterializer(type);
            return materialize(new(ValueBuffer.Empty, context));
        }

        var constructor = type.ClrType.GetConstructors(AnyInstance)
            .Where(one => one.GetParameters().All(parameter => parameter.ParameterType != type.ClrType))
            .MinBy(one => one.GetParameters().Length)!;
        var keyName = type.FindPrimaryKey()!.Properties[0].Name;
        var arguments = Array.ConvertAll(constructor.GetParameters(), parameter =>
            keyName.Equals(parameter.Name, StringComparison.OrdinalIgnoreCase) ? id : DefaultOf(parameter));
        return constructor.Invoke(BindingFlags.DoNotWrapExceptions, null, arguments, null);
    }

    private static object? DefaultOf(ParameterInfo parameter) =>
        parameter.HasDefaultValue ? parameter.DefaultValue : null;
}
