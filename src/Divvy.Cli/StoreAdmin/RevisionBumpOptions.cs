using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Commands.Parsing;
using Divvy.Store.Recovery;

namespace Divvy.Cli.StoreAdmin;

/// <summary><c>--bump-revision</c> and <c>--mark-compacted</c>, named as <c>etcdutl</c> names them.</summary>
internal sealed class RevisionBumpOptions
{
    private readonly Option<long> amount = new("--bump-revision")
    {
        Description = "Raise the revision by this much and mark all history as compacted, so that running clients never"
            + " see a revision twice. 1000000000 covers a week at 1,500 writes per second.",
        HelpName = "N",
    };

    private readonly Option<bool> markCompacted = TypedOption.Flag(
        "--mark-compacted", "Accepted as in etcdutl; --bump-revision implies it.");

    public IEnumerable<Option> All => [amount, markCompacted];

    /// <exception cref="CommandException">The values cannot be used.</exception>
    public long Read(ParseResult parsed) => parsed.GetValue(amount) switch
    {
        0 when parsed.GetValue(markCompacted) =>
            throw new CommandException(ExitCode.Usage, "--mark-compacted needs --bump-revision above 0."),
        < 0 or > StoreRecovery.MaxRevisionBump => throw new CommandException(
            ExitCode.Usage, $"--bump-revision must be from 0 to {StoreRecovery.MaxRevisionBump}."),
        var value => value,
    };
}
