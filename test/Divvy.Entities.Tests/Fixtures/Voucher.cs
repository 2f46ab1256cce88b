namespace Divvy.Entities.Tests.Fixtures;

/// <summary>An entity that passes a random default value of its new state to a call.</summary>
public sealed class Voucher(Script script, EntityClient entities) : Entity<Voucher.Content>
{
    public async Task<string> Create()
    {
        await entities.Get<Probe>("index").AppendAsync(State.Code);
        await script.RunAsync("listed", default);
        return State.Code;
    }

    public sealed class Content
    {
        public string Code { get; set; } = $"{Guid.NewGuid()}";
    }
}
