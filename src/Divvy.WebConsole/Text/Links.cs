using Microsoft.AspNetCore.Http;

namespace Divvy.WebConsole.Text;

/// <summary>The console's addresses. Names are in the query, since <c>..</c> is a name too.</summary>
internal static class Links
{
    public const string Root = "/console";
    public const string Login = Root + "/login";
    public const string Logout = Root + "/logout";

    public static string To(string page, string? space = null, params IEnumerable<(string Name, string? Value)> more) =>
        $"{Root}/{page}" + QueryString.Create(more.Prepend((Name: "ns", Value: space))
            .Where(one => !string.IsNullOrEmpty(one.Value)).Select(one => KeyValuePair.Create(one.Name, one.Value)));

    public static string Instance(string? space, string? id, string? session = null) =>
        session is null ? To("instance", space, ("id", id)) : To("gone", space, ("session", session));

    /// <summary>The history around a moment.</summary>
    public static string History(string? space, DateTimeOffset at) =>
        To("history", space, ("at", Show.Exact(at.ToUnixTimeSeconds())));

    public static string Entity(string? space, string type, string key) =>
        To("entity", space, ("class", type), ("key", key));

    public static string Shard(string? space, string? id) => To("map", space, ("shard", id));

    /// <summary>Where a login leads: to a page of the console, whatever was asked for.</summary>
    public static string Local(string? next) =>
        next?.StartsWith(Root + "/", StringComparison.Ordinal) == true && next.All(one => one is > ' ' and <= '~')
        && next.Split('?')[0][(Root.Length + 1)..].All(char.IsAsciiLetter)
            ? next
            : Root + "/";
}
