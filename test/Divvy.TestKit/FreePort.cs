namespace Divvy.TestKit;

/// <summary>Finds loopback ports that no other test or lab is given, also in other processes. Thread-safe.</summary>
public static class FreePort
{
    private const int SeriesLength = 100;

    public static int Probe() => Commands.Processes.FreePort.Find();

    /// <summary>Returns a port for nodes that take the following ports when it is in use. Nobody else is given those.</summary>
    public static int ProbeSeries() => Commands.Processes.FreePort.Find(SeriesLength);
}
