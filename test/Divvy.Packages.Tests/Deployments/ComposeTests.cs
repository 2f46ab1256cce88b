using Divvy.TestKit;

namespace Divvy.Packages.Tests.Deployments;

[Trait("Category", "Slow")]
public sealed class ComposeTests
{
    [Fact]
    public async Task Commands_HaveVerbsAndFlagsThatDivvyKnows()
    {
        var commands = Directory.GetFiles(PackageFeed.Repository("deploy/compose"))
            .SelectMany(file => ComposeFile.Parse(File.ReadAllText(file)).Services.Values)
            .Select(service => service.Command).Where(command => command.Length > 0)
            .ToLookup(command => string.Join(' ', command.TakeWhile(word => word[0] != '-')));

        commands.ShouldNotBeEmpty();
        foreach (var verb in commands)
        {
            var help = await ChildProcess.RunAsync(Stage.Divvy, [.. verb.Key.Split(' '), "--help"]);
            help.ShouldContain($"divvy {verb.Key} ");
            foreach (var flag in verb.SelectMany(command => command).Where(word => word[0] == '-'))
                help.ShouldMatch($"{flag.Split('=')[0]}[ ,]");
        }
    }
}
