using System.Diagnostics.CodeAnalysis;
using Divvy.Entities;
using Divvy.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Extension methods that project entities into a table of Entity Framework Core.</summary>
public static class EntityFrameworkProjectionExtensions
{
    /// <summary>Keeps a row for each entity:
    /// <c>ToEntityFramework((ShopContext db) =&gt; db.Orders, (row, order) =&gt; row.Total = order.Total)</c>. The
    /// context's model needs <c>AddProjectionVersions</c>.</summary>
    /// <param name="builder">The projection.</param>
    /// <param name="rows">Selects the table. A plain <c>DbSet</c> is loaded with all its child rows, and any other
    /// query with those that it includes or <paramref name="update"/> uses. The primary key gets the entity's key, and
    /// must be one <c>string</c>, <c>Guid</c>, <c>int</c> or <c>long</c>.</param>
    /// <param name="update">Copies a state into its row, which is new or has the values of an earlier state. It can run
    /// several times for one change, each time with another object for the row.</param>
    public static IServiceCollection ToEntityFramework<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] TState,
        TContext,
        TRow>(
        this IProjectionBuilder<Entity<TState>> builder,
        Func<TContext, IQueryable<TRow>> rows,
        Action<TRow, TState> update)
        where TContext : DbContext
        where TRow : class
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(rows);
        ArgumentNullException.ThrowIfNull(update);
        builder.Services.ConfigureDbContext<TContext>(db => db.AddInterceptors(IdleTransactionLimit.Instance));
        return builder.To(services =>
        {
            var context = services.GetRequiredService<TContext>();
            var versions = new VersionSet(builder.FullName, context);
            return new RowProjection<TState, TRow>(context, versions, new(context, rows(context)), update);
        });
    }
}
