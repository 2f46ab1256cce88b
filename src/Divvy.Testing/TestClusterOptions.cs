using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Testing;

/// <summary>Settings of a <see cref="TestCluster"/>.</summary>
public sealed class TestClusterOptions
{
    /// <summary>The number of shards in each namespace. Default: what the application sets for its node or its own
    /// server, or else 20.</summary>
    public int? Shards { get; set; }

    /// <summary>The <see cref="System.TimeProvider"/> service of every instance, which controls when stored values
    /// expire, entities' timers fire, failures are retried, and effects time out. Sessions and the timeouts of calls do
    /// not use it. Default: the application's own.</summary>
    public TimeProvider? TimeProvider { get; set; }

    /// <summary>Whether a <c>ShardStore</c> uses the database that the application configures. It must be empty,
    /// because the cluster is new. Default: false; the values are kept in memory.</summary>
    public bool UseDatabase { get; set; }

    /// <summary>Configures each instance, as <c>WebApplicationFactory.WithWebHostBuilder</c> does.</summary>
    public Action<IWebHostBuilder>? ConfigureWebHost { get; set; }

    /// <summary>How long an operation waits until every shard is served. It does not apply while a debugger is
    /// attached. Default: 60 seconds.</summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(60);

    /// <summary>Only the first instance gets shards, and the others stay cordoned.</summary>
    internal bool HasOneOwner { get; set; }

    /// <summary>Adds services to one instance, after all others.</summary>
    internal Action<TestInstance, IServiceCollection>? ConfigureInstance { get; set; }
}
