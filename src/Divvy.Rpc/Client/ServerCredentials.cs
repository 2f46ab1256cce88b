using Divvy.Rpc.Tls;

namespace Divvy.Rpc.Client;

/// <summary>A client's credentials and the authorities that it trusts. Files are reloaded when they change.
/// </summary>
public sealed record ServerCredentials
{
    /// <summary>A user's token, or a JSON web token.</summary>
    public string? Token { get; set; }

    /// <summary>The path of a file that contains the token, which can be rotated.</summary>
    public string? TokenFile { get; set; }

    /// <summary>The path of the CAs that sign server certificates (PEM). Default: the machine's CAs.</summary>
    public string? AuthorityPath { get; set; }

    /// <summary>The path of the client certificate (PEM).</summary>
    public string? CertificatePath { get; set; }

    /// <summary>The path of the client certificate's private key. Default: the certificate's file.</summary>
    public string? KeyPath { get; set; }

    /// <summary>Returns a copy with unset values taken from <c>DIVVY_TOKEN</c>, <c>DIVVY_TOKEN_FILE</c>,
    /// <c>DIVVY_CACERT</c>, <c>DIVVY_CERT</c> and <c>DIVVY_KEY</c>.</summary>
    /// <param name="variable">Reads a variable. Default: the process environment.</param>
    public ServerCredentials OrVariables(Func<string, string?>? variable = null)
    {
        variable ??= Environment.GetEnvironmentVariable;
        return Or(new()
        {
            Token = variable("DIVVY_TOKEN"),
            TokenFile = variable("DIVVY_TOKEN_FILE"),
            AuthorityPath = variable("DIVVY_CACERT"),
            CertificatePath = variable("DIVVY_CERT"),
            KeyPath = variable("DIVVY_KEY"),
        });
    }

    /// <summary>Returns a copy with an unset token, authority or certificate taken from other credentials.</summary>
    public ServerCredentials Or(ServerCredentials others)
    {
        var named = (Said(Token) ?? Said(TokenFile)) is null ? others : this;
        var certified = (Said(CertificatePath) ?? Said(KeyPath)) is null ? others : this;
        return new()
        {
            Token = Said(named.Token),
            TokenFile = Said(named.TokenFile),
            AuthorityPath = Said(AuthorityPath) ?? Said(others.AuthorityPath),
            CertificatePath = Said(certified.CertificatePath),
            KeyPath = Said(certified.KeyPath),
        };
    }

    /// <summary>Reads the current token, or returns null if there is none.</summary>
    /// <exception cref="InvalidOperationException">Its file cannot be read, or it cannot be a token.</exception>
    public string? ReadToken()
    {
        if (Token is not null && TokenFile is not null)
            throw new InvalidOperationException("there is both a token and a token file: give one");
        var token = (TokenFile is null ? Token : SmallFile.ReadText(TokenFile))?.TrimStart('\uFEFF').Trim();
        if (token?.StartsWith("Bearer ", StringComparison.OrdinalIgnoreCase) == true)
            token = token["Bearer ".Length..].TrimStart();
        return token is "" or { Length: > 16 << 10 } || token.AsSpan().ContainsAnyExceptInRange('!', '~')
            ? throw new InvalidOperationException(
                $"{TokenFile ?? "the token"} is not one word of ASCII characters, 16 KiB at most")
            : token;
    }

    /// <summary>Reads the files and returns why they cannot be used, or null if they can.</summary>
    public string? FindFault()
    {
        try
        {
            new CredentialHandler(this, static () => new()).Dispose();
            return null;
        }
        catch (InvalidOperationException failure)
        {
            return failure.Message;
        }
    }

    /// <summary>Returns the type name, and never the token.</summary>
    public override string ToString() => nameof(ServerCredentials);

    private static string? Said(string? text) => string.IsNullOrWhiteSpace(text) ? null : text;
}
