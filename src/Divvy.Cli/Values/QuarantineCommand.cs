using System.CommandLine;
using Divvy.Cli.Admin;
using Divvy.Commands.Output;
using Divvy.Coordination.Admin;

namespace Divvy.Cli.Values;

/// <summary><c>divvy quarantine</c>.</summary>
internal static class QuarantineCommand
{
    private const string Route = "quarantine";
    private const string Feature = "'divvy quarantine'";

    public static Command Create(AdminVerb verb) =>
        new(Route, "List or release work that has crashed instances.") { List(verb), Release(verb) };

    private static Command List(AdminVerb verb) =>
        verb.InNamespace("list", "List the keys and methods that are not run.", [], async (call, cancel) =>
        {
            var request = call.Client.GetAsync<List<QuarantineView>>(call.Path(Route), cancel);
            call.Show(await ValueClient.SendAsync(request, Feature), TableOf, "Nothing is quarantined.");
        });

    private static Command Release(AdminVerb verb)
    {
        var key = new Argument<string>("KEY") { Description = "As 'divvy quarantine list' shows it." };
        return verb.InNamespace("release", "Run the quarantined work of a key again.", [key], async (call, cancel) =>
        {
            var path = call.WithQuery(Route, ("key", call.Parsed.GetRequiredValue(key)));
            var retried = await ValueClient.SendAsync(call.Client.DeleteAsync<WorkChanged>(path, cancel), Feature);
            call.Say(retried, $"Released. Parked work retried: {retried.Count}. One more crash quarantines it again.");
        });
    }

    private static TextTable TableOf(List<QuarantineView> all) =>
        new TextTable("KEY", "KIND", "METHOD", "SINCE", "UNTIL").AddAll(all, one =>
        [
            one.Key, one.Kind, one.Method, ValueText.Expiry(one.Since.ToUnixTimeMilliseconds()),
            one.Until is { } until ? ValueText.Expiry(until.ToUnixTimeMilliseconds()) : "a release",
        ]);
}
