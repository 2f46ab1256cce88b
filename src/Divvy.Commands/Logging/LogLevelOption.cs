using System.CommandLine;
using System.CommandLine.Parsing;
using Microsoft.Extensions.Logging;

namespace Divvy.Commands.Logging;

/// <summary><c>--log-level</c>.</summary>
internal static class LogLevelOption
{
    public static Option<LogLevel> Create(LogLevel standard = LogLevel.Information) => new("--log-level")
    {
        Description = "The minimum log level: trace, debug, information, warning or error.",
        HelpName = "LEVEL",
        DefaultValueFactory = _ => standard,
        CustomParser = Read,
    };

    private static LogLevel Read(ArgumentResult result)
    {
        var typed = result.Tokens[0].Value;
        var name = typed.Trim().ToLowerInvariant() switch
        {
            "verbose" => "trace",
            "info" => "information",
            "warn" => "warning",
            "err" => "error",
            "fatal" or "panic" or "crit" => "critical",
            "off" => "none",
            var other => other,
        };
        if (!Enum.TryParse<LogLevel>(name, ignoreCase: true, out var level) || !Enum.IsDefined(level))
            result.AddError($"--log-level '{typed}' is not a log level: use trace, debug, info, warn or error.");
        return level;
    }
}
