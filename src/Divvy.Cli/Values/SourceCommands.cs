using System.CommandLine;
using Divvy.Cli.Admin;
using Divvy.Commands.Output;
using Divvy.Records;
using Google.Protobuf;

namespace Divvy.Cli.Values;

/// <summary><c>divvy entities rewind</c>, <c>skip</c> and <c>replay</c>. They replace a partition's checkpoint, which
/// its reader notices before its next batch.</summary>
internal static class SourceCommands
{
    private const string Done = "Reading continues from there. 'divvy entities status' shows its progress.";

    public static Command Rewind(AdminVerb verb) => Move(
        verb,
        "rewind",
        "Read a partition again from an earlier offset. Entities ignore what they have applied.",
        (checkpoint, offset) => checkpoint.RejectRewind(offset, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()));

    public static Command Skip(AdminVerb verb) => Move(
        verb,
        "skip",
        "Leave out a partition's unread records before an offset.",
        (checkpoint, offset) => checkpoint.RejectSkip(offset));

    public static Command Replay(AdminVerb verb)
    {
        var partition = new PartitionArguments();
        var from = new Option<long?>("--from") { Description = "The first offset. Default: the oldest record." };
        var yes = new Option<bool>("--yes") { Description = "Do it. Without this, it only says what would happen." };
        const string Description = "Read a partition so that every record takes effect, even if it has before.";
        return verb.InNamespace("replay", Description, [.. partition.All, from, yes], async (call, cancel) =>
        {
            var offset = call.Parsed.GetValue(from);
            RejectNegative(offset);
            var stored = await partition.ReadAsync(call, cancel);
            if (!call.Parsed.GetValue(yes))
            {
                throw new CommandException(
                    ExitCode.Usage,
                    $"the checkpoint is at offset {stored.Next}, and records that were applied would take effect"
                        + " again: add --yes to replay");
            }

            await partition.WriteAsync(call, SourceCheckpoint.Replay(Random.Shared.NextInt64(), offset), cancel);
        });
    }

    private static Command Move(
        AdminVerb verb, string name, string description, Func<SourceCheckpoint, long, string?> reject)
    {
        var partition = new PartitionArguments();
        var target = new Argument<long>("OFFSET") { Description = "The next offset to read." };
        return verb.InNamespace(name, description, [.. partition.All, target], async (call, cancel) =>
        {
            var offset = call.Parsed.GetRequiredValue(target);
            RejectNegative(offset);
            var stored = await partition.ReadAsync(call, cancel);
            if (reject(stored, offset) is { } reason)
                throw new CommandException(ExitCode.Failed, reason);
            await partition.WriteAsync(call, stored.MoveTo(offset), cancel);
        });
    }

    private static void RejectNegative(long? offset)
    {
        if (offset < 0)
            throw new CommandException(ExitCode.Usage, "an offset must not be negative");
    }

    private sealed class PartitionArguments
    {
        private readonly Argument<string> source = new("SOURCE") { Description = "As 'divvy entities status' has it." };
        private readonly Argument<string> partition = new("PARTITION") { Description = "One of its partitions." };

        public Symbol[] All => [source, partition];

        public async Task<SourceCheckpoint> ReadAsync(AdminCall call, CancellationToken cancel)
        {
            var key = KeyOf(call);
            var stored = await EntitiesCommand.ReadAsync(call, key, cancel)
                .FirstOrDefaultAsync(value => value.Name == SourceCheckpoint.Name, cancel);
            return stored is null
                ? throw new CommandException(ExitCode.NotFound, $"{call.Namespace} has never read the partition {key}")
                : SourceCheckpoint.Parser.ParseFrom(stored.Bytes);
        }

        public async Task WriteAsync(AdminCall call, SourceCheckpoint next, CancellationToken cancel) => call.Say(
            await new ValueClient(call).SetAsync(KeyOf(call), SourceCheckpoint.Name, new(next.ToByteArray()), cancel),
            Done);

        private string KeyOf(AdminCall call) =>
            SourceCheckpoint.KeyOf(call.Parsed.GetRequiredValue(source), call.Parsed.GetRequiredValue(partition));
    }
}
