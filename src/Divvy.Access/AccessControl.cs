using System.Net;
using System.Security.Cryptography.X509Certificates;
using Divvy.Access.Browsers;
using Divvy.Access.Roles;
using Divvy.Access.Users;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Divvy.Access;

/// <summary>Identifies the caller of a request by its token, session or certificate, in that order. Thread-safe.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class AccessControl : IDisposable
{
    /// <summary>Carries a token in calls of etcd's API, where <c>Authorization</c> is etcd's own.</summary>
    public const string TokenHeader = "divvy-token";

    private const string Bearer = "Bearer ";
    private const string CommonName = "2.5.4.3";

    private static readonly string[] proxyHeaders =
        ["Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Proto", "X-Forwarded-Host", "X-Real-IP"];

    private static readonly IReadOnlyList<Grant> everything = [new Grant(AccessRole.Admin)];

    private readonly UserBook? users;
    private readonly ILogger logger;

    /// <exception cref="InvalidOperationException">A setting or the users file is invalid.</exception>
    public AccessControl(AccessOptions options, TimeProvider time, ILogger<AccessControl> logger)
    {
        (Time, Sessions) = (time, new BrowserSessions(time));
        HasStrictRoles = options.StrictRoles;
        this.logger = logger.Escaped();
        if (options.UsersFile?.Trim() is "")
            throw new InvalidOperationException("Access:UsersFile is empty. Name a file, or remove the setting.");
        if (options.UsersFile is { } path)
            users = new UserBook(path, time, this.logger, cause => NotReloaded(this.logger, cause));
        try
        {
            Anonymous = Grant.ParseAll(options.Anonymous);
        }
        catch (FormatException failure)
        {
            throw new InvalidOperationException(failure.Message, failure);
        }
    }

    /// <summary>Whether users are configured.</summary>
    public bool HasUsers => users is not null;

    /// <summary>The roles that every caller has.</summary>
    public IReadOnlyList<Grant> Anonymous { get; }

    /// <inheritdoc cref="AccessOptions.StrictRoles"/>
    internal bool HasStrictRoles { get; }

    internal BrowserSessions Sessions { get; }

    internal TimeProvider Time { get; }

    /// <summary>Stops refreshing the keys of issuers.</summary>
    public void Dispose() => users?.Dispose();

    /// <summary>Names those who can call only because they have this role and roles are not strict.</summary>
    internal IReadOnlyList<string> FindLegacyCallers(AccessRole role) => FindLegacyCallers(role, users?.Content);

    /// <summary>Logs a warning if the role <c>view</c> is granted, now and whenever the users file changes.</summary>
    internal void WarnOfViewRole()
    {
        WarnOfViewRole(users?.Content);
        users?.Reloaded = WarnOfViewRole;
    }

    /// <exception cref="AccessDeniedException">It shows a token that is not good.</exception>
    internal async ValueTask<Caller> IdentifyAsync(HttpContext http)
    {
        // The listener has checked the certificate against its authority.
        var certified = http.Connection.ClientCertificate is { } certificate ? NameIn(certificate) : null;
        if (users is null)
            return CallerOf(http, certified is null ? null : new Identity(certified, () => everything));
        return CallerOf(http, TakeToken(http.Request.Headers) is { } token
            ? await ByTokenAsync(token).ConfigureAwait(false)
            : Sessions.Find(http) ?? users.ByCertificate(certified ?? ""));
    }

    internal ValueTask<Identity> ByTokenAsync(string token) =>
        users?.ByTokenAsync(token.Trim()) ?? throw new AccessDeniedException("this server has no users", isUser: false);

    internal Caller CallerOf(HttpContext http, Identity? user)
    {
        var address = http.Connection.RemoteIpAddress ?? IPAddress.None;
        address = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
        var isAtHome = users is null && IPAddress.IsLoopback(address) && !CrossSite.IsOfForeignPage(http.Request)
            && !IsOfProxy(http.Request.Headers);
        return new Caller(user?.Name ?? Caller.AnonymousName, user?.Grants ?? (static () => null))
        {
            Address = address.ToString(),
            Common = isAtHome ? everything : Anonymous,
            HasStrictRoles = HasStrictRoles,
            Advice = users is null
                ? "ask on the server's own machine by loopback, or start it with --users or --anonymous"
                : "set DIVVY_TOKEN, or run 'divvy login --server' with this address",
        };
    }

    /// <summary>A proxy or a sidecar connects from loopback, wherever its caller is.</summary>
    private static bool IsOfProxy(IHeaderDictionary headers) => proxyHeaders.Any(headers.ContainsKey);

    /// <summary>Nothing behind the door sees the token, so nothing logs it or takes it for one of etcd.</summary>
    private static string? TakeToken(IHeaderDictionary headers)
    {
        if (headers.Remove(TokenHeader, out var token))
            return token;
        var value = headers.Authorization.ToString();
        if (!value.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase))
            return null;
        headers.Authorization = default;
        return value[Bearer.Length..];
    }

    private static string NameIn(X509Certificate2 certificate) => certificate.SubjectName
        .EnumerateRelativeDistinguishedNames()
        .FirstOrDefault(part => !part.HasMultipleElements && part.GetSingleElementType().Value == CommonName)
        ?.GetSingleElementValue() ?? "";

    private void WarnOfViewRole(UsersFile? file)
    {
        var holders = FindLegacyCallers(AccessRole.View, file);
        if (holders.Count > 0)
            ViewIsGranted(logger, string.Join(", ", holders));
    }

    private List<string> FindLegacyCallers(AccessRole role, UsersFile? file)
    {
        if (HasStrictRoles)
            return [];
        var holders = from holder in RoleHolder.ListAll(Anonymous, file)
                      where holder.Grants.Any(grant => grant.Role == role)
                      select holder.Name;
        return [.. holders];
    }

    [LoggerMessage(
        LogLevel.Warning,
        "The role view can call every handler and entity, and is granted to {Holders}. Replace it with monitor for"
            + " people and call for programs, and then set --strict-roles (Access:StrictRoles)")]
    private static partial void ViewIsGranted(ILogger logger, string holders);

    [LoggerMessage(LogLevel.Error, "Failed to reload the users file; keeping the previous users: {Cause}")]
    private static partial void NotReloaded(ILogger logger, string cause);
}
