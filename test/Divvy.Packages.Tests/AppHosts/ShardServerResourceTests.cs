using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Divvy.Hosting.Aspire;

namespace Divvy.Packages.Tests.AppHosts;

public sealed class ShardServerResourceTests
{
    [Fact]
    public async Task AddDivvy_WithoutAProgram_FetchesTheToolOfItsVersion()
    {
        var builder = DistributedApplication.CreateBuilder();
        var server = builder.AddDivvy("shards").WithDataDirectory("data").Resource;
        var context = new CommandLineArgsCallbackContext([]);
        foreach (var annotation in server.Annotations.OfType<CommandLineArgsCallbackAnnotation>())
            await annotation.Callback(context);

        var line = $"{server.Command} {string.Join(' ', context.Args)}";
        line.ShouldStartWith($"dotnet tool exec divvy@{GetType().Assembly.GetName().Version!.ToString(3)} --yes -- server ");
        line.ShouldEndWith($"--data-dir {Path.Combine(builder.AppHostDirectory, "data")}");
    }

    [Fact]
    public async Task WithReference_Published_AsksForTheServers()
    {
        var builder = DistributedApplication.CreateBuilder(["--operation", "publish"]);
        var service = builder.AddExecutable("game", "game", ".").WithReference(builder.AddDivvy("shards")).Resource;
        var context = new EnvironmentCallbackContext(builder.ExecutionContext, service);
        foreach (var annotation in service.Annotations.OfType<EnvironmentCallbackAnnotation>())
            await annotation.Callback(context);

        context.EnvironmentVariables["Divvy__Servers"].ShouldBeOfType<ParameterResource>().Name.ShouldBe("shards-servers");
    }

    [Fact]
    public void WithNamespace_Twice_IsRefused()
    {
        var server = DistributedApplication.CreateBuilder().AddDivvy("shards").WithNamespace("game");
        Should.Throw<ArgumentException>(() => server.WithNamespace("game", shards: 4)).Message.ShouldContain("'game'");
    }
}
