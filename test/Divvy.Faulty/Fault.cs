using System.Collections.Concurrent;

namespace Divvy.Faulty;

/// <summary>Fails the first time that a place is reached, and prints when Divvy comes back after that.</summary>
public sealed class Fault(string kind)
{
    private readonly ConcurrentDictionary<string, int> visits = [];

    public void Pass(string place)
    {
        if (IsDue(place))
            throw Create();
    }

    public async Task PassAsync(string place, CancellationToken cancellationToken)
    {
        // What follows has no caller on its stack.
        await Task.Delay(20, CancellationToken.None);
        if (!IsDue(place))
            return;
        if (kind is not "token" || !cancellationToken.CanBeCanceled)
            throw Create();
        cancellationToken.Register(() => throw Create());
        await Task.Delay(Timeout.Infinite, cancellationToken);
    }

    public Exception Create() => kind switch
    {
        "message" => new UnreadableException(),
        "inner" => new InvalidOperationException("outer", new UnreadableException()),
        "cancellation" => new OperationCanceledException(),
        _ => new FormatException("the application's fault"),
    };

    private bool IsDue(string place)
    {
        var visit = visits.AddOrUpdate(place, 1, (_, count) => count + 1);
        if (visit == 2)
            Console.WriteLine($"survived {place}");
        return visit == 1;
    }

    private sealed class UnreadableException : Exception
    {
        public override string Message => throw new UnreadableException();

        public override string StackTrace => throw new UnreadableException();

        public override string ToString() => throw new UnreadableException();
    }
}
