using Divvy.Access;
using Divvy.Access.Roles;
using Divvy.Access.Users;
using Microsoft.Extensions.Logging.Abstractions;

namespace Divvy.Server.Tests.Access;

public sealed class AccessDoorTests
{
    [Fact]
    public void UsersFile_ThatIsEmpty_IsRejectedByItsName() => Should
        .Throw<InvalidOperationException>(() => new AccessControl(new() { UsersFile = "" }, TimeProvider.System, NullLogger<AccessControl>.Instance))
        .Message.ShouldContain("UsersFile");

    private static readonly UsersFile users = new() { Users = [GuardedServer.User("operate:game")] };
    private static readonly string token = GuardedServer.TokenOf("operate:game");

    [Theory]
    [InlineData("127.0.0.1", null, "", 200)]
    [InlineData("::1", null, "Authorization: Bearer for-later", 200)]
    [InlineData("::ffff:127.0.0.2", null, "", 200)]
    [InlineData("192.0.2.1", null, "", 401)]
    [InlineData("192.0.2.1", null, "X-Forwarded-For: 127.0.0.1", 401)]
    [InlineData("127.0.0.1", null, "X-Forwarded-For: 192.0.2.1", 401)]
    [InlineData("127.0.0.1", null, "X-Forwarded-Proto: http", 401)]
    [InlineData("127.0.0.1", null, "Forwarded: for=192.0.2.1", 401)]
    [InlineData("192.0.2.1", "host, operate:shop", "", 401)]
    [InlineData("192.0.2.1", "view; OPERATE:game", "", 200)]
    [InlineData("127.0.0.1", null, "Origin: http://localhost:8080", 200)]
    [InlineData("127.0.0.1", null, "Origin: http://localhost:3000", 403)]
    [InlineData("127.0.0.1", "admin", "Origin: null", 403)]
    [InlineData("127.0.0.1", "admin", "Sec-Fetch-Site: same-site", 403)]
    [InlineData("127.0.0.1", null, "Origin: http://rebound.example|Host: rebound.example", 401)]
    [InlineData("127.0.0.1", null, "Accept-Language: en|Host: rebound.example", 401)]
    [InlineData("127.0.0.1", null, "Accept-Language: en|Host: [::1]:8080", 200)]
    [InlineData("127.0.0.1", null, "Host: this-machine", 200)]
    public async Task WithoutUsers_LetsInLoopbackAndWhatIsAnonymous(string from, string? anonymous, string headers, int status)
    {
        using var bench = new DoorBench(anonymous: anonymous);

        (await bench.AskAsync(headers, from)).ShouldBe(status);
    }

    [Fact]
    public async Task UsersFile_BrokenThenChanged_CountsForThoseWhoAreInAlready()
    {
        using var bench = new DoorBench(users);
        (await bench.AskAsync()).ShouldBe(401);
        (await bench.ShowAsync(StaticToken.HashOf(token))).ShouldBe(401);
        (await bench.ShowAsync(token)).ShouldBe(200);

        bench.Write("{ \"users\": [");
        bench.Caller.May(DoorBench.Rule, "game").ShouldBeTrue();
        bench.Log.Text.ShouldContain("keeping the previous users");
        bench.Write(new UsersFile { Users = [users.Users[0] with { Roles = ["view"] }] }.ToJson());

        (await bench.ShowAsync(token)).ShouldBe(403);
        await Should.ThrowAsync<AccessDeniedException>(
            bench.Door.Audit.DoAsync<int>(bench.Caller, DoorBench.Rule, "game", "", () => throw new InvalidOperationException()));
    }

    [Theory]
    [InlineData("logout")]
    [InlineData("time")]
    [InlineData("token")]
    [InlineData("twenty more")]
    public async Task Session_Ended_EndsItsOpenPagesToo(string how)
    {
        using var bench = new DoorBench(users);
        var login = bench.Request();
        await bench.Door.LogInAsync(login, $" {token}\n");
        var set = login.Response.Headers.SetCookie.ToString();
        var cookie = $"Cookie: {set.Split(';')[0]}";
        set.ShouldEndWith("samesite=lax; httponly");
        (await bench.AskAsync($"{cookie}|Upgrade: websocket|Origin: http://localhost:1", method: "GET")).ShouldBe(403);
        (await bench.AskAsync(cookie)).ShouldBe(200);

        if (how == "logout")
            bench.Door.LogOut(bench.Request(cookie));
        if (how == "time")
            bench.Time.Advance(TimeSpan.FromHours(12));
        bench.Write(how == "token" ? "{}" : users.ToJson());
        for (var more = 0; how == "twenty more" && more < 20; more++)
            await bench.Door.LogInAsync(bench.Request(), token);

        bench.Caller.May(AccessRole.View, "game").ShouldBeFalse();
        (await bench.AskAsync(cookie)).ShouldBe(401);
    }

    [Fact]
    public async Task LogIn_WrongTokenOrForeignForm_IsRefused()
    {
        using var bench = new DoorBench(users);

        await Should.ThrowAsync<AccessDeniedException>(bench.Door.LogInAsync(bench.Request(), "guess"));
        await Should.ThrowAsync<AccessDeniedException>(bench.Door.LogInAsync(bench.Request("Sec-Fetch-Site: cross-site"), token));
    }

    [Fact]
    public async Task Denials_AFloodOfThem_AreCounted()
    {
        using var bench = new DoorBench(users);
        for (var count = 0; count < 100; count++)
            await bench.AskAsync();
        bench.Log.Lines.Count.ShouldBe(60);

        bench.Time.Advance(TimeSpan.FromMinutes(1));
        await bench.AskAsync();

        bench.Log.Text.ShouldContain("40 more requests were denied");
    }
}
