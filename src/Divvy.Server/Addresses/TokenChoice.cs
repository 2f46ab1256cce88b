using System.ComponentModel;

namespace Divvy.Server.Addresses;

/// <summary>The token type, in etcd's format: <c>simple</c>, or
/// <c>jwt,sign-method=RS256,priv-key=FILE,pub-key=FILE,ttl=5m</c>.</summary>
/// <param name="Method">The signing algorithm, or null for simple tokens.</param>
/// <param name="PrivateKeyPath">The key that signs tokens.</param>
/// <param name="PublicKeyPath">The key that verifies tokens.</param>
/// <param name="Ttl">The token lifetime. Default: 5 minutes, as in etcd.</param>
[TypeConverter(typeof(TextConverter<TokenChoice>))]
public sealed record TokenChoice(
    string? Method = null, string? PrivateKeyPath = null, string? PublicKeyPath = null, TimeSpan? Ttl = null)
    : IReadable<TokenChoice>
{
    public static bool TryParse(string text, out TokenChoice? choice, out string error)
    {
        choice = null;
        error = $"'{text}' is not a token type: use simple, or jwt,sign-method=RS256,priv-key=FILE.";
        var parts = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (parts is not (["simple"] or ["jwt", _, ..]))
            return false;
        var read = new TokenChoice();
        foreach (var part in parts.Skip(1))
        {
            error = $"'{part}' cannot follow jwt: there are sign-method=NAME, priv-key=FILE, pub-key=FILE and"
                + " ttl=DURATION from 1s, each once.";
            if (read.With(part) is not { } more)
                return false;
            read = more;
        }

        error = $"'{text}' names no sign-method, such as RS256.";
        choice = parts is ["simple"] || read.Method is not null ? read : null;
        return choice is not null;
    }

    private TokenChoice? With(string setting) => setting.Split('=', 2, StringSplitOptions.TrimEntries) switch
    {
        [_, ""] => null,
        ["sign-method", var name] when Method is null => this with { Method = name },
        ["priv-key", var path] when PrivateKeyPath is null => this with { PrivateKeyPath = path },
        ["pub-key", var path] when PublicKeyPath is null => this with { PublicKeyPath = path },
        ["ttl", var time] when Ttl is null && DurationText.TryParse(time, out var ttl, out _) && ttl.TotalSeconds >= 1
            => this with { Ttl = ttl },
        _ => null,
    };
}
