using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;

namespace Divvy.Lab.Benchmarking;

/// <summary>Options that several benchmarks share, each with its own defaults: sizes, keys, rates.</summary>
internal static class LoadOptions
{
    public const string Serializable = "s";

    /// <summary>etcd's own limit of a request is 1.5 MiB unless it was told otherwise.</summary>
    private const int LargestValue = 64 * 1024 * 1024;

    private const int LargestKey = 64 * 1024;

    public static Option<int> KeySize(int standard) => TypedOption.Number(
        "--key-size", standard, 1, LargestKey, "Bytes per key: a number as a varint, then zeros.");

    public static Option<int> ValueSize(int standard) => TypedOption.Number(
        "--val-size", standard, 0, LargestValue, "Bytes per value, random, the same in all requests.");

    public static Option<int> KeySpaceSize() => TypedOption.Number(
        "--key-space-size", 1, 1, int.MaxValue, "The number of distinct keys.");

    public static Option<bool> SequentialKeys() =>
        new("--sequential-keys") { Description = "Use the keys in order, not at random." };

    public static Option<int> Total(string description = "Requests.") =>
        TypedOption.Number("--total", 10_000, 1, int.MaxValue, description);

    public static Option<int> Rate() => TypedOption.Number(
        "--rate", 0, 0, 10_000_000, "The maximum requests per second of all clients together; 0: no limit.");

    public static Option<string> Consistency() => TypedOption.Text(
        "--consistency", "l", "l|s", "l: linearizable. s: serializable, the member's local state.")
        .AcceptOnlyFromAmong("l", Serializable);

    public static Option<int> Limit(int standard) =>
        TypedOption.Number("--limit", standard, 0, int.MaxValue, "The maximum keys per response; 0: all.");

    public static void RefuseIf(bool isWrong, string why)
    {
        if (isWrong)
            throw new CommandException(ExitCode.Usage, why);
    }
}
