namespace Divvy.TestKit;

/// <summary>The parts of a fixture, disposed of in reverse order.</summary>
public class DisposableGroup : IAsyncDisposable
{
    protected List<object> Parts { get; } = [];

    /// <summary>Disposes of something with the group, before everything that was started earlier.</summary>
    public T Own<T>(T part)
        where T : class
    {
        Parts.Add(part);
        return part;
    }

    public virtual async ValueTask DisposeAsync()
    {
        foreach (var part in Enumerable.Reverse(Parts))
        {
            if (part is IAsyncDisposable asynchronous)
                await asynchronous.DisposeAsync();
            else
                ((IDisposable)part).Dispose();
        }
    }
}
