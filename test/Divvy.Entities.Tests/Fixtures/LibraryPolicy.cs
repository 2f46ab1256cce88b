namespace Divvy.Entities.Tests.Fixtures;

/// <summary>Stands for the retry policy of a library, in the sources that tests compile.</summary>
public static class LibraryPolicy
{
    public static Task RetryAsync(Func<Task> run) => run();
}
