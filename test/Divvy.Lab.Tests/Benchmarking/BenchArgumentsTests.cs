using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Lab.Benchmarking;

namespace Divvy.Lab.Tests.Benchmarking;

public sealed class BenchArgumentsTests
{
    private readonly RootCommand root = [BenchCommand.Create(new CommandConsole(TextWriter.Null, TextWriter.Null, false, _ => null))];

    [Theory]
    [InlineData("range", "--consistency=s,--total 5,--clients 2,--precise,--prefix,--cacert range")]
    [InlineData("put", "--prefix put,--sequential-keys,-o json,--user watch,--compact-interval 0")]
    [InlineData("mvcc put", "--txn,--txn-ops 3,--sample")]
    public void Arrange_FlagsAnywhere_PutsTheNameFirstAndKeepsTheRest(string name, string flags)
    {
        var (random, parts) = (new Random(1), flags.Split(','));
        for (var round = 0; round < 200; round++)
        {
            random.Shuffle(parts);
            var at = random.Next(parts.Length + 1);
            string[] typed = ["bench", .. parts[..at], name, .. parts[at..]];

            var arranged = BenchArguments.Arrange(root, string.Join(' ', typed).Split(' '));

            string.Join(' ', arranged).ShouldBe($"bench {name} {string.Join(' ', parts)}");
            root.Parse(arranged).Errors.ShouldBeEmpty();
        }
    }
}
