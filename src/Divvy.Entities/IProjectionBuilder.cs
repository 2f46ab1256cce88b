using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities;

/// <summary>A projection that still needs its target. Call <c>To</c>, <c>ToEntityFramework</c> or <c>ToPostgreSql</c>.
/// </summary>
/// <typeparam name="TEntity">The entity class.</typeparam>
public interface IProjectionBuilder<out TEntity>
    where TEntity : Entity
{
    /// <summary>The application's services.</summary>
    IServiceCollection Services { get; }

    /// <summary>The projection's name.</summary>
    string Name { get; }
}
