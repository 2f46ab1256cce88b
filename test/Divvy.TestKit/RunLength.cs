namespace Divvy.TestKit;

/// <summary>Chooses between the short form of a test and the long one, which <c>./test.sh --long</c> runs.</summary>
public static class RunLength
{
    public static bool IsLong { get; } = Environment.GetEnvironmentVariable("DIVVY_LONG") == "1";

    public static T Pick<T>(T inShortRun, T inLongRun) => IsLong ? inLongRun : inShortRun;
}
