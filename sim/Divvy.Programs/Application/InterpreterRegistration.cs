using Divvy.Entities;
using Divvy.Programs.Language;
using Divvy.Programs.Recording;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Programs.Application;

/// <summary>Adds the interpreter to an application, with the options of a script.</summary>
public static class InterpreterRegistration
{
    /// <summary>Call it after <c>AddShardNode</c>. Each class has a projection and a source of its own name.</summary>
    public static IServiceCollection AddInterpreter(this IServiceCollection services, Settings settings, IOutside outside, string nodeName)
    {
        var log = new LogSource(outside, TimeProvider.System);
        services.AddEntity<Witness>().AddScoped<TurnScope>();
        services.AddEntityClient(ProgramHost.Namespace, options => settings.ApplyTo(options));
        services.AddEffect<UnorderedProvider>(options => settings.ApplyTo(options, isOrdered: false));
        services.AddEffect<OrderedProvider>(options => settings.ApplyTo(options, isOrdered: true));
        services.AddProjection<Lasting>(nameof(Lasting)).To(_ => new Table(outside, expires: false));
        services.AddProjection<Expiring>(nameof(Expiring)).To(_ => new Table(outside, expires: true));
        services.AddSourceToEntities<Lasting, LogRecord>(nameof(Lasting), _ => log, LogSource.LastingKeyOf, (to, record) => to.Receive(record.Job));
        services.AddSourceToEntities<Expiring, LogRecord>(nameof(Expiring), _ => log, LogSource.ExpiringKeyOf, (to, record) => to.Receive(record.Job));
        // An entity whose constructor takes a transient service gets an object for each turn.
        var lifetime = settings.PerTurn ? ServiceLifetime.Transient : ServiceLifetime.Singleton;
        services.Add(new(typeof(ProgramHost), CreateHost, lifetime));
        return services;

        ProgramHost CreateHost(IServiceProvider provider) => new(provider.GetRequiredService<EntityClient>(), outside, TimeProvider.System, nodeName);
    }

    public static EntityOptions ApplyTo(this Settings settings, EntityOptions options)
    {
        options.MaxAttempts = settings.Attempts;
        options.MaxQueuedTurns = settings.Queue;
        options.MaxOutbox = settings.Outbox;
        options.MaxEvents = settings.Events;
        options.EventRetention = TimeSpan.FromSeconds(settings.EventSeconds);
        options.IdleTimeout = TimeSpan.FromSeconds(5);
        options.MaxIdleBytes = settings.Evict ? 0 : options.MaxIdleBytes;
        return options;
    }

    public static EffectOptions ApplyTo(this Settings settings, EffectOptions options, bool isOrdered)
    {
        options.MaxConcurrency = settings.Effects;
        options.Timeout = Provider.Timeout;
        options.IsOrdered = isOrdered;
        return options;
    }
}
