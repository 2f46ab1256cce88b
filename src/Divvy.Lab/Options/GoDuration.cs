using System.CommandLine;
using Divvy.Commands.Parsing;

namespace Divvy.Lab.Options;

/// <summary>Lengths of time for flags that come from etcd's tools, where a bare <c>0</c> is one.</summary>
internal static class GoDuration
{
    public static Option<Duration> Option(string name, Duration standard, string description) =>
        TypedOption.Of(name, standard, "DURATION", description, TryParse);

    public static bool TryParse(string text, out Duration duration, out string error) =>
        Duration.TryParse(text == "0" ? "0s" : text, out duration, out error);
}
