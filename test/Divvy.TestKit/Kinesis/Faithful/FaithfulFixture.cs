namespace Divvy.TestKit.Kinesis.Faithful;

/// <summary>The emulator of DynamoDB, and a <see cref="FaithfulKinesis"/> with quirks whose clock is two minutes behind.</summary>
public sealed class FaithfulFixture : EmulatorFixture
{
    private FaithfulServer? server;

    public FaithfulKinesis Service => server!.Service;

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        server = await FaithfulServer.StartAsync(new FaithfulKinesis(TimeProvider.System)
        {
            HasQuirks = true,
            ClockOffset = TimeSpan.FromMinutes(-2),
            ChangeTime = TimeSpan.FromMilliseconds(100),
        });
        Kinesis = server.Address;
    }

    public override async Task DisposeAsync()
    {
        if (server is not null)
            await server.DisposeAsync();
        await base.DisposeAsync();
    }
}
