using System.Linq.Expressions;
using System.Reflection;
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
    public static void Undo(EntityEntry row, object blank)
    {
        var filters = row.Metadata.GetRootType().GetDeclaredQueryFilters();
        Undo(row, blank, [.. filters.SelectMany(filter => FlagsIn(filter.Expression?.Body))]);
    }

    private static void Undo(EntityEntry row, object? blank, HashSet<string> filtered)
    {
        foreach (var property in row.Metadata.GetFlattenedProperties().Where(one => IsFlag(one, filtered)))
        {
            var initial = blank is null || property.IsShadowProperty() ? property.Sentinel : ValueOf(property, blank);
            var ofDatabase = Equals(initial, property.Sentinel) ? property.GetDefaultValue() : null;
            var cell = row.Property(property);
            if (!Equals(cell.CurrentValue, ofDatabase ?? initial))
                cell.CurrentValue = ofDatabase ?? initial;
        }

        foreach (var reference in row.References.Where(one => one.Metadata.TargetEntityType.IsOwned()))
        {
            if (reference is { Metadata: INavigation { IsOnDependent: false }, TargetEntry: { } owned })
                Undo(owned, blank is null ? null : ValueOf(reference.Metadata, blank), filtered);
        }
    }

    private static object? ValueOf(IPropertyBase member, object row) =>
        member.GetGetter().GetClrValueUsingContainingEntity(row);

    /// <summary>C# has no constants such as <c>Guid.Empty</c>, so a static read-only field counts as one.</summary>
    private static bool IsConstant(Expression value) => value switch
    {
        UnaryExpression cast => IsConstant(cast.Operand),
        MemberExpression { Expression: null, Member: FieldInfo field } => field.IsInitOnly,
        _ => value is ConstantExpression,
    };

    private static bool IsOfRow(Expression? owner) => owner switch
    {
        UnaryExpression cast => IsOfRow(cast.Operand),
        MemberExpression member => IsOfRow(member.Expression),
        _ => owner is ParameterExpression,
    };

    private static bool IsFlag(IProperty property, HashSet<string> filtered) =>
        property.GetAfterSaveBehavior() == PropertySaveBehavior.Save
        && (filtered.Contains(property.Name) || property.Name.Contains("Deleted", StringComparison.OrdinalIgnoreCase));

    private static IEnumerable<string> FlagsIn(Expression? condition) => condition switch
    {
        BinaryExpression { NodeType: ExpressionType.AndAlso or ExpressionType.OrElse } both =>
            FlagsIn(both.Left).Concat(FlagsIn(both.Right)),
        BinaryExpression comparison when IsConstant(comparison.Right) => FlagsIn(comparison.Left),
        UnaryExpression unary => FlagsIn(unary.Operand),
        MemberExpression { Member.Name: nameof(Nullable<>.HasValue) } nullable => FlagsIn(nullable.Expression),
        MemberExpression own when IsOfRow(own.Expression) => [own.Member.Name],
        MethodCallExpression { Method.Name: nameof(EF.Property), Arguments: [_, ConstantExpression name] } =>
            [$"{name.Value}"],
        _ => [],
    };
}
