namespace Divvy.Faulty;

public sealed class Worker(Fault fault) : Entity<int>
{
    public void Start()
    {
        State++;
        Send<Worker>("message").Work("message");
        Schedule<Worker>("soon", TimeSpan.FromMilliseconds(100)).Work("timer");
        Run<Outside>().Fetch();
    }

    public Task Work(string place, CancellationToken cancellationToken) => fault.PassAsync(place, cancellationToken);
}
