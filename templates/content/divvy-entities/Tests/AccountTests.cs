using Microsoft.Extensions.Time.Testing;

namespace DivvyEntities.Tests;

public sealed class AccountTests
{
    [Fact]
    public async Task MonthlyPayment_SurvivesTheCrashOfItsOwner()
    {
        var clock = new FakeTimeProvider();
        await using var cluster = await TestCluster.StartAsync<Program>(3, options => options.TimeProvider = clock);
        var client = cluster.CreateClient();
        await client.PostAsync("/accounts/ann/deposit?amount=100", null);
        await client.PutAsync("/accounts/ann/monthly?to=bob&amount=30", null);

        await cluster.OwnerOf("ann").CrashAsync();
        clock.Advance(TimeSpan.FromDays(31));
        await cluster.WaitForEntitiesAsync();

        Assert.Equal("30", await client.GetStringAsync("/accounts/bob"));
    }

    [Fact]
    public Task Transfer_SurvivesEveryFault() => FaultExplorer.RunAsync(async run =>
    {
        await run.StartAsync<Program>();
        var client = run.CreateClient();
        await client.PostAsync("/accounts/ann/deposit?amount=100", null);
        client.DefaultRequestHeaders.Add("Idempotency-Key", "transfer-1");
        await client.PostAsync("/accounts/ann/transfer?to=bob&amount=30", null);

        await run.SettleAsync();

        Assert.Equal("70", await client.GetStringAsync("/accounts/ann"));
        Assert.Equal("30", await client.GetStringAsync("/accounts/bob"));
    });
}
