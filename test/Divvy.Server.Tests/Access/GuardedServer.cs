using Divvy.Access.Users;
using Divvy.Server.Addresses;
using Divvy.TestKit;

namespace Divvy.Server.Tests.Access;

/// <summary>A real server whose users are named after their roles.</summary>
internal sealed class GuardedServer : IAsyncDisposable
{
    public static readonly string[] Users = ["admin:other", "monitor:game", "call:game", "view:game", "operate:game", "host:game", "admin:game", "view", "admin"];

    public TempDirectory Folder { get; } = new();

    public CollectedLog Log { get; } = new();

    public HttpClient Http { get; } = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false, UseCookies = false });

    public ShardServerOptions Options { get; } = new()
    {
        Listen = ListenAddress.Loopback(FreePort.Probe()),
        Http = ListenAddress.Loopback(FreePort.Probe()),
    };

    public ShardServer Server { get; private set; } = null!;

    public Uri Url => new(Options.ClientUrl);

    public static string TokenOf(string user) => $"secret-of-{user}";

    public static UserEntry User(string role) =>
        new() { Name = role, Roles = [role], Tokens = [StaticToken.HashOf(TokenOf(role))], Certificate = role.Replace(':', '-') };

    public static async Task<GuardedServer> StartAsync(Action<ShardServerOptions>? configure = null)
    {
        var guarded = new GuardedServer();
        guarded.Options.Access.UsersFile = guarded.Folder.File("users.json");
        guarded.SetUsers(Users);
        configure?.Invoke(guarded.Options);
        guarded.Server = await ShardServer.StartAsync(guarded.Options, guarded.Log, default);
        return guarded;
    }

    public void SetUsers(params string[] roles) =>
        File.WriteAllText(Folder.File("users.json"), new UsersFile { Users = [.. roles.Select(User)] }.ToJson());

    public HttpRequestMessage Request(string? user, string method, string path, string body = "{}") => new(new HttpMethod(method), new Uri(Url, path))
    {
        Headers = { Authorization = user is null ? null : new("Bearer", TokenOf(user)) },
        Content = method is "GET" or "HEAD" ? null : new StringContent(body, null, "application/json"),
    };

    public async Task<(int Status, string Body)> AskAsync(string? user, string method, string path, string body = "{}")
    {
        using var answer = await Http.SendAsync(Request(user, method, path, body));
        return ((int)answer.StatusCode, await answer.Content.ReadAsStringAsync());
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await Server.DisposeAsync();
        Folder.Dispose();
        Log.Details.Where(line => line.Contains(TokenOf(""))).ShouldBeEmpty("a token was logged");
    }
}
