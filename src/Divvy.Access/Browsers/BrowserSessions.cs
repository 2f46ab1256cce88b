using System.Collections.Concurrent;
using Divvy.Access.Users;
using Microsoft.AspNetCore.Http;

namespace Divvy.Access.Browsers;

/// <summary>Who has logged in at this server. A cookie holds a random id and nothing else, and a session is worth no
/// more than the token that opened it. Thread-safe.</summary>
internal sealed class BrowserSessions(TimeProvider time)
{
    private const int MaxPerUser = 20;

    private static readonly TimeSpan Lifetime = TimeSpan.FromHours(12);

    private readonly ConcurrentDictionary<string, (Identity User, long Opened)> open = new(StringComparer.Ordinal);

    public void Open(HttpContext http, Identity user)
    {
        open.TryRemove(IdOf(http), out _);
        var oldest = open.Where(one => one.Value.User.Name == user.Name)
            .OrderByDescending(one => one.Value.Opened).Skip(MaxPerUser - 1);
        foreach (var (ended, _) in open.Where(one => UserOf(one.Key) is null).Concat(oldest))
            open.TryRemove(ended, out _);
        var id = StaticToken.Create();
        open[StaticToken.HashOf(id)] = (user, time.GetTimestamp());
        http.Response.Cookies.Append(CookieName(http), id, new CookieOptions
        {
            HttpOnly = true,
            Secure = http.Request.IsHttps
                || http.Request.Headers.Origin.ToString().StartsWith("https:", StringComparison.Ordinal),
            // Not strict: the link in an alert opens the page.
            SameSite = SameSiteMode.Lax,
        });
    }

    public Identity? Find(HttpContext http) =>
        IdOf(http) is var id && UserOf(id) is { } user ? new Identity(user.Name, () => UserOf(id)?.Grants()) : null;

    public void Close(HttpContext http)
    {
        open.TryRemove(IdOf(http), out _);
        http.Response.Cookies.Delete(CookieName(http));
    }

    private Identity? UserOf(string id) => open.TryGetValue(id, out var session)
        && time.GetElapsedTime(session.Opened) < Lifetime && session.User.Grants() is not null
            ? session.User
            : null;

    private static string IdOf(HttpContext http) => StaticToken.HashOf(http.Request.Cookies[CookieName(http)] ?? "");

    /// <summary>The ports of a machine share their cookies.</summary>
    private static string CookieName(HttpContext http) => $"divvy-session{http.Request.Host.Port}";
}
