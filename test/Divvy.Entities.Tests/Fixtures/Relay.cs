namespace Divvy.Entities.Tests.Fixtures;

/// <summary>Passes one cause along a path of turns, and starts two effects at its end.</summary>
public sealed class Relay(EntityClient entities) : Entity
{
    private static readonly TimeSpan delay = TimeSpan.FromMinutes(1);

    public async Task Follow(string[] path)
    {
        string[] rest = [.. path.Skip(1)];
        switch (path.FirstOrDefault())
        {
            case "send":
                Send<Relay>($"{NewId()}").Follow(rest);
                break;
            case "twice":
                Send<Relay>("same").Follow(rest);
                Send<Relay>("same").Follow(rest);
                break;
            case "call":
                await entities.Get<Relay>("callee").FollowAsync(rest);
                await entities.Get<Relay>("callee").FollowAsync(rest);
                break;
            case "keyed":
                await entities.Get<Relay>("callee").WithIdempotencyKey("key").FollowAsync(rest);
                break;
            case "timer":
                Schedule<Relay>("next", delay).Follow(rest);
                break;
            case "every":
                Schedule<Relay>("next", Recurrence.Every(delay)).Follow(rest);
                break;
            case "result":
                Run<Outside>().Work("first").Then(Charge);
                break;
            case "failure":
                Send<Relay>("other").OnFailure(Charge).Decline();
                break;
            default:
                Charge();
                break;
        }
    }

    public void Charge()
    {
        Run<Outside>().Work("charge");
        Run<Outside>().Work("charge");
    }

    [Throws<DeclinedException>]
    public void Decline() => throw new DeclinedException(Key, 1);
}
