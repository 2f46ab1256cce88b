using Divvy.Cli.Serving;
using Divvy.Commands.Output;
using Divvy.Server;
using Divvy.TestKit;

namespace Divvy.Cli.Tests.Users;

public sealed class UserCommandTests : IDisposable
{
    private readonly TempDirectory home = new();
    private readonly string http = $"127.0.0.1:{FreePort.Probe()}";

    public void Dispose() => home.Dispose();

    [Fact]
    [Trait("Category", "Slow")]
    public async Task EveryKindOfVerb_AtAServerWithUsersAndTls_NeedsItsRole()
    {
        using var authority = new TestAuthority();
        var (certificate, key, trusted) = authority.Files("server");
        var (admin, viewer) = (await RunAsync("users add ops --role ADMIN"), await RunAsync("users add guest --role call:default"));
        var view = $"127.0.0.1:{FreePort.Probe()}";
        var guard = $"--users {home.File("users.json")} --http-cert {certificate} --http-key {key}";
        await using var server = DivvyProcess.Start($"server --listen {FreePort.Probe()} --http {http} -n default {guard}".Split(' '));
        await using var gateway = DivvyProcess.Start(
            $"gateway --server https://{http} --cacert {trusted} --token {viewer} --key query:k --listen {FreePort.Probe()} --http {view} {guard}".Split(' '));
        await server.WaitForLineAsync(line => line.Contains(ShardServer.ReadyPhrase), "the server is ready");
        await gateway.WaitForLineAsync(line => line.Contains("gateway of default"), "the gateway is there");
        // The first handshake loads TLS on both sides and the system's certificates, which must not race the command's timeout.
        using var patient = new HttpClient { Timeout = Eventually.Patience };
        await Should.ThrowAsync<HttpRequestException>(patient.GetAsync($"https://{http}/health"));

        (await RunAsync("ns", ExitCode.Unreachable)).ShouldContain("--cacert");
        foreach (var verb in new[] { "ns", "load", "client", $"store alarms --endpoints https://{http}", $"hot --gateway https://{view}" })
            (await RunAsync($"{verb} --cacert {trusted}", ExitCode.Denied)).ShouldContain("divvy login");
        await RunAsync($"login --cacert {trusted}", ExitCode.Denied, "guess");
        (await RunAsync($"login --cacert {trusted}", input: admin)).ShouldStartWith("Logged in as ops (admin)");
        if (!OperatingSystem.IsWindows())
            File.GetUnixFileMode(home.File(".config/divvy/logins.json")).ShouldBe(UnixFileMode.UserRead | UnixFileMode.UserWrite);
        await RunAsync($"store alarms --endpoints https://{http}");
        await RunAsync($"bench put --total 3 --endpoints https://{http}");
        await RunAsync("ns change default --standbys 1");
        (await RunAsync("audit")).ShouldMatch("ops +127.0.0.1 +default +ns change +done");
        (await RunAsync($"drain x --token {viewer}", ExitCode.Denied)).ShouldContain("needs the role operate:default, and guest has call:default");
        await RunAsync($"hot --gateway https://{view},https://{http} --cacert {trusted}", ExitCode.Denied);
        await RunAsync($"hot --gateway https://{view} --cacert {trusted} --token {viewer}");
        await RunAsync($"hot --gateway https://{view} --cacert {trusted} --token {viewer} --cache off", ExitCode.Denied);
        (await RunAsync("load --rps 10 --duration 200ms --timeout 100ms", ExitCode.Failed)).ShouldContain("no instance serves it: see 'divvy instances -n default'");
        await RunAsync("logout");
        await RunAsync($"whoami --cacert {trusted}", ExitCode.Denied);
    }

    [Fact]
    public async Task Users_AddedRotatedAndRemoved_KeepOnlyHashes()
    {
        (await RunAsync("users add ann", ExitCode.Usage)).ShouldContain("needs --role");
        (await RunAsync("users add ann --role boss", ExitCode.Usage)).ShouldContain("'boss' is not a role");
        var token = await RunAsync("users add ann --role monitor,host:game");
        await RunAsync("users add ann");
        (await File.ReadAllTextAsync(home.File("users.json"))).ShouldNotContain(token);
        (await RunAsync("users")).ShouldMatch("ann +monitor,host:game +2");
        await RunAsync("users add ann --only");
        (await RunAsync("users")).ShouldMatch("ann +monitor,host:game +1");
        await RunAsync("users remove ann");
        await RunAsync("users remove ann", ExitCode.NotFound);
    }

    [Theory]
    [InlineData("view:game", true)]
    [InlineData("monitor,call:game", false)]
    public async Task Add_WithTheRoleView_WarnsAndStillPrintsOnlyTheToken(string roles, bool warns)
    {
        var console = new CapturedConsole();

        (await console.RunAsync("users", "add", "ann", "--role", roles, "--file", home.File("users.json"))).ShouldBe(ExitCode.Ok);

        console.Error.Contains("the role view is deprecated").ShouldBe(warns);
        console.Output.Trim().ShouldMatch(@"^\S+$");
    }

    [Theory]
    [InlineData("", null, false, false)]
    [InlineData("", null, true, true)]
    [InlineData("", "True", false, true)]
    [InlineData("", "0", true, false)]
    [InlineData("--strict-roles", "false", false, true)]
    public void StrictRoles_FlagVariableAndSetting_ApplyInThisOrder(string line, string? variable, bool setting, bool expected)
    {
        var flags = new AccessFlags();
        var command = new System.CommandLine.Command("server");
        flags.All.ToList().ForEach(command.Add);

        var options = flags.Read(
            command.Parse(line), name => name == AccessFlags.StrictRolesVariable ? variable : null, new() { StrictRoles = setting });

        options.StrictRoles.ShouldBe(expected);
    }

    [Fact]
    public void StrictRoles_InvalidVariable_IsRejected() =>
        Should.Throw<CommandException>(() => AccessFlags.ReadStrictRoles(_ => "yes")).Message.ShouldContain("true or false");

    [Theory]
    [InlineData("server", 4, "users.json")]
    [InlineData("server --http-cert a.pem", 2, "--http-key")]
    [InlineData("ns --token é", 2, "one word of ASCII")]
    [InlineData("ns --token-file missing", 4, "cannot read missing")]
    public async Task Settings_Wrong_AreNamed(string line, int code, string expected) =>
        (await RunAsync(line, (ExitCode)code)).ShouldContain(expected);

    private async Task<string> RunAsync(string line, ExitCode expected = ExitCode.Ok, string? input = null)
    {
        var console = new CapturedConsole { Input = input }
            .With("HOME", home.Path).With("DIVVY_USERS", home.File("users.json")).With("DIVVY_SERVER", $"https://{http}");
        (await console.RunAsync(line.Split(' '))).ShouldBe(expected, $"{line}: {console.Error}");
        return (console.Output + console.Error).Trim();
    }
}
