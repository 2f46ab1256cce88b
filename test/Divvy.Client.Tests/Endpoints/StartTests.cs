using System.Net;
using Divvy.Client.AspNetCore;
using Divvy.Client.Hosting;
using Divvy.Client.Tests.EndToEnd;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.Client.Tests.Endpoints;

/// <summary>Applications that start too early, or with a mistake.</summary>
public sealed class StartTests
{
    [Fact]
    public async Task NamespaceComesLater_Requests_Get503UntilItIsThere()
    {
        await using var cluster = await ScoreCluster.StartAsync(instances: 1, createNamespace: false);
        var instance = cluster.Instances[0];
        using var client = new HttpClient { BaseAddress = new Uri(instance.Urls.First()) };
        await Eventually.Until(() => instance.GetHost().RegistrationProblem is not null, "a refusal");
        using (var early = await client.PostAsync("/players/ann/score", null))
        {
            early.StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
            (await early.Content.ReadAsStringAsync()).ShouldContain("not registered yet");
        }

        await cluster.CreateNamespaceAsync(ScoreCluster.Shards);
        await cluster.SettledAsync([instance]);
        (await client.PostAsync("/players/ann/score", null)).StatusCode.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task HandlerWhoseConstructorThrows_Start_FailsAndNamesTheNamespaceAndTheReason()
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(StartAsync<BrokenHandler>(_ => { }));
        failure.Message.ShouldContain("counters");
        failure.Message.ShouldContain("disk D is missing");
    }

    [Fact]
    public async Task RuleOfAParameterThatThePathLacks_Start_FailsAndNamesTheEndpoint()
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(StartAsync<CounterHandler>(app =>
            app.MapGet("/players/{palyer}", () => "").RequireShard("player")));
        failure.Message.ShouldContain("'player'");
        failure.Message.ShouldContain("/players/{palyer}");
    }

    [Theory]
    [InlineData("/api/players/ann/count")]
    [InlineData("/players/ann/count")]
    public async Task RuleWithoutAShardHost_Request_IsNotRun(string path)
    {
        var builder = TestApplication.CreateBuilder();
        var isController = path.StartsWith("/api", StringComparison.Ordinal);
        if (isController)
            builder.Services.AddControllers().AddApplicationPart(typeof(ScoresController).Assembly);
        await using var app = builder.Build();
        if (isController)
            app.MapControllers();
        else
            app.MapPost("/players/{player}/count", () => "ran").RequireShard("player");
        await app.StartAsync();
        using var client = new HttpClient { BaseAddress = new Uri(app.Urls.Single()) };
        (await client.PostAsync(path, null)).StatusCode.ShouldBe(HttpStatusCode.InternalServerError);
    }

    [Theory]
    [InlineData("/days/{day}", true)]
    [InlineData("/names/{day}", false)]
    public async Task Key_ThatHasSeveralSpellings_Start_Warns(string route, bool warns)
    {
        using var log = new CollectedLog();
        var builder = TestApplication.CreateBuilder();
        builder.Logging.AddProvider(log);
        builder.Services.AddShardHost<CounterHandler>("counters", options => options.Servers = [new Uri("http://127.0.0.1:1")]);
        await using var app = builder.Build();
        app.MapGet(route, warns ? (DateOnly day) => $"{day}" : (Delegate)((string day) => day)).RequireShard("day");

        await app.StartAsync().WaitAsync(Eventually.Patience);

        log.Text.Contains("Two spellings of one value", StringComparison.Ordinal).ShouldBe(warns);
    }

    private static async Task StartAsync<THandler>(Action<WebApplication> map)
        where THandler : class, IShardHandler
    {
        var builder = TestApplication.CreateBuilder();
        builder.Services.AddShardHost<THandler>("counters", options => options.Servers = [new Uri("http://127.0.0.1:1")]);
        await using var app = builder.Build();
        map(app);
        await app.StartAsync().WaitAsync(Eventually.Patience);
    }

    private sealed class BrokenHandler : IShardHandler
    {
        public BrokenHandler() => throw new InvalidOperationException("disk D is missing");
    }
}
