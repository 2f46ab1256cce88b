using Divvy.Cli.Tests.Values;
using Divvy.Commands.Output;
using Divvy.TestKit;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Cli.Tests.Doctor;

/// <summary>D11: the doctor names the settings that a missing secret has left empty.</summary>
public sealed class EmptySettingTests
{
    [Fact]
    public async Task EmptySettings_OfSomeInstances_AreReportedWithThem()
    {
        await using var cluster = await ValueCluster.StartAsync("--shards 12");
        await cluster.AddInstanceAsync("whole");
        var settings = new ConfigurationBuilder().AddCommandLine(["Divvy:Credentials:TokenFile="]).Build();
        cluster.ConfigureServices = services => services.AddSingleton<IConfiguration>(settings);
        cluster.ConfigureStore = store => store.ConnectionString = "";
        await cluster.AddInstanceAsync("a");
        await cluster.AddInstanceAsync("b");

        await Eventually.HoldsAsync(async () =>
        {
            var report = await cluster.RunAsync("doctor", ExitCode.Failed);
            report.ShouldContain("Divvy:Store:ConnectionString is present but empty on a, b.");
            report.ShouldContain("Divvy:Credentials:TokenFile is present but empty on a, b.");
        });
    }
}
