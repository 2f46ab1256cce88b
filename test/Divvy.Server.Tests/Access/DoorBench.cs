using System.Net;
using Divvy.Access;
using Divvy.Access.Audit;
using Divvy.Access.Roles;
using Divvy.Access.Users;
using Divvy.TestKit;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.Server.Tests.Access;

/// <summary>A door without sockets, on virtual time, before something that operators of game may do.</summary>
internal sealed class DoorBench : IDisposable
{
    public static readonly AccessRule Rule = new(AccessRole.Operate, "drain");

    private readonly ServiceProvider services = new ServiceCollection().AddLogging().BuildServiceProvider();

    public DoorBench(UsersFile? users = null, string? anonymous = null)
    {
        if (users is not null)
            Write(users.ToJson());
        var options = new AccessOptions { UsersFile = users is null ? null : Folder.File("users.json"), Anonymous = anonymous };
        Door = new(new AccessControl(options, Time, Log.CreateLogger<AccessControl>()), new AuditLog("s", null, Time, Log.CreateLogger<AuditLog>()))
        {
            Namespace = "game",
            RuleOfPath = (_, _) => Rule,
        };
    }

    public TempDirectory Folder { get; } = new();

    public ManualTimeProvider Time { get; } = new();

    public CollectedLog Log { get; } = new();

    public AccessDoor Door { get; }

    /// <summary>Who was let in last.</summary>
    public Caller Caller { get; private set; } = null!;

    /// <summary>Writes a file, and lets the time pass within which that is noticed.</summary>
    public void Write(string text, string name = "users.json")
    {
        File.WriteAllText(Folder.File(name), text);
        Time.Advance(TimeSpan.FromSeconds(1));
    }

    /// <param name="headers">As in <c>Origin: null|Host: here</c>.</param>
    /// <param name="from">Nothing is sent there.</param>
    /// <param name="method">Of HTTP.</param>
    public HttpContext Request(string headers = "", string from = "127.0.0.1", string method = "POST")
    {
        var http = new DefaultHttpContext { RequestServices = services, Connection = { RemoteIpAddress = IPAddress.Parse(from) } };
        (http.Request.Method, http.Request.Host) = (method, new("localhost:8080"));
        foreach (var header in headers.Split('|', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split(": ", 2)))
            http.Request.Headers[header[0]] = header[1];
        return http;
    }

    public async Task<int> AskAsync(string headers = "", string from = "127.0.0.1", string method = "POST")
    {
        var http = Request(headers, from, method);
        await Door.InvokeAsync(http, _ => Task.CompletedTask);
        Caller = AccessDoor.CallerOf(http) ?? Caller;
        return http.Response.StatusCode;
    }

    public Task<int> ShowAsync(string token) => AskAsync($"Authorization: bearer {token}");

    public void Dispose()
    {
        services.Dispose();
        Folder.Dispose();
    }
}
