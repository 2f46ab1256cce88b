using System.Linq.Expressions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace Divvy.EntityFrameworkCore;

/// <summary>Brings back a row that the application's context has only flagged when its entity was deleted.</summary>
/// <remarks>The flags are the properties that a query filter compares with constants, and those with "Deleted" in their
/// names. A filter that depends on the context, such as one for the tenant, names no flag.</remarks>
internal static class SoftDeletion
{
    /// <summary>Gives the flags the values that they have in a new row.</summary>
    public static void Undo(EntityEntry row, EntityEntry blank)
    {
        var filters = row.Metadata.GetRootType().GetDeclaredQueryFilters();
        var filtered = filters.SelectMany(filter => FlagsIn(filter.Expression?.Body)).ToHashSet();
        foreach (var property in blank.Properties.Where(one => IsFlag(one.Metadata, filtered)))
        {
            var isUnset = Equals(property.CurrentValue, property.Metadata.Sentinel);
            var ofDatabase = isUnset ? property.Metadata.GetDefaultValue() : null;
            row.Property(property.Metadata).CurrentValue = ofDatabase ?? property.CurrentValue;
        }
    }

    private static bool IsFlag(IProperty property, HashSet<string> filtered) =>
        property.GetAfterSaveBehavior() == PropertySaveBehavior.Save
        && (filtered.Contains(property.Name) || property.Name.Contains("Deleted", StringComparison.OrdinalIgnoreCase));

    private static IEnumerable<string> FlagsIn(Expression? condition) => condition switch
    {
        BinaryExpression { NodeType: ExpressionType.AndAlso or ExpressionType.OrElse } both =>
            FlagsIn(both.Left).Concat(FlagsIn(both.Right)),
        BinaryExpression { Right: ConstantExpression or UnaryExpression { Operand: ConstantExpression } } comparison =>
            FlagsIn(comparison.Left),
        UnaryExpression unary => FlagsIn(unary.Operand),
        MemberExpression { Member.Name: nameof(Nullable<>.HasValue) } nullable => FlagsIn(nullable.Expression),
        MemberExpression { Expression: ParameterExpression or UnaryExpression { Operand: ParameterExpression } } own =>
            [own.Member.Name],
        MethodCallExpression { Method.Name: nameof(EF.Property), Arguments: [_, ConstantExpression name] } =>
            [$"{name.Value}"],
        _ => [],
    };
}
