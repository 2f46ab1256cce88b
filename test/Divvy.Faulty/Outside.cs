namespace Divvy.Faulty;

public sealed class Outside(Fault fault) : Effect
{
    public Task Fetch(CancellationToken cancellationToken) => fault.PassAsync("effect", cancellationToken);
}
