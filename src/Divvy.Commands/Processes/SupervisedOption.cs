using System.CommandLine;

namespace Divvy.Commands.Processes;

/// <summary><c>--supervised</c>, hidden: how <c>divvy up</c> and the lab start their children.</summary>
internal static class SupervisedOption
{
    public const string Name = "--supervised";

    public static Option<bool> Create() => new(Name)
    {
        Description = "Exit when standard input closes, and leave Ctrl-C to the parent process.",
        Hidden = true,
    };
}
