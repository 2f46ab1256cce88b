using System.Buffers.Binary;
using System.Net;
using System.Security.Claims;
using System.Text;
using Divvy.StorageFormats;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Microsoft.Net.Http.Headers;

namespace Divvy.Entities;

/// <summary>What a request shows of its caller, if its endpoint does not declare that (E30 in
/// docs/design/entities.md).</summary>
/// <remarks>Two requests have different callers if their identities differ, and the same caller if their details are
/// equal too. Otherwise nobody can tell, and the later one is rejected.</remarks>
internal sealed class RequestCaller
{
    private const StringComparison IgnoreCase = StringComparison.OrdinalIgnoreCase;

    private readonly SortedSet<string> identity = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, string> details = new(StringComparer.Ordinal);

    public RequestCaller(HttpContext context)
    {
        var subject = FindSubject(context.User);
        foreach (var claim in context.User.Claims.Where(claim => !CallerNames.TokenClaims.Contains(claim.Type)))
        {
            var isIdentity = claim.Type == subject?.Type || CallerNames.TenantClaims.Contains(claim.Type);
            Add($"the claim {claim.Type}", $"{claim.Issuer.Length}:{claim.Issuer}{claim.Value}", isIdentity);
        }

        foreach (var (header, values) in context.Request.Headers)
            AddHeader(header, values.ToString(), hasSubject: subject is not null);
        foreach (var (cookie, value) in context.Request.Cookies)
        {
            if (!CallerNames.IsTransportCookie(cookie) && !(subject is not null && IsOfLogin(cookie, subject, context)))
                Add($"the cookie {cookie}", value, isIdentity: false);
        }

        if (subject is null && context.Connection.ClientCertificate is { } certificate)
            Add("the client certificate", certificate.Thumbprint, isIdentity: false);
    }

    /// <summary>What is known to name a user or a tenant.</summary>
    public string Identity => string.Concat(identity);

    /// <summary>All that may or may not name one, in a fixed order: each as a text with its value, and in words.
    /// </summary>
    public IReadOnlyDictionary<string, string> Details => details;

    /// <summary>A digest of the signed-in user and its tenant; 0: no claim names a user.</summary>
    public static ulong DigestUser(ClaimsPrincipal user)
    {
        if (FindSubject(user) is not { } subject)
            return 0;
        var tenants = user.Claims.Where(claim => CallerNames.TenantClaims.Contains(claim.Type))
            .Select(claim => claim.Value).Distinct().Order(StringComparer.Ordinal);
        var text = string.Concat(tenants.Prepend(subject.Value).Prepend(subject.Issuer).Select(WithLength));
        return BinaryPrimitives.ReadUInt64LittleEndian(ValueNames.Digest(Encoding.UTF8.GetBytes(text))) | 1;

        static string WithLength(string part) => $"{part.Length}:{part}";
    }

    private static Claim? FindSubject(ClaimsPrincipal user) => user.Claims
        .Where(claim => claim.Value.Length > 0 && CallerNames.SubjectClaims.Contains(claim.Type))
        .MinBy(claim => Array.IndexOf(CallerNames.SubjectClaims, claim.Type));

    /// <summary>Whether ASP.NET Core's cookie authentication keeps a login in the cookie, which it renews.</summary>
    private static bool IsOfLogin(string cookie, Claim subject, HttpContext context)
    {
        if (context.RequestServices?.GetService<IOptionsMonitor<CookieAuthenticationOptions>>() is not { } options)
            return false;
        var ticket = context.Features.Get<IAuthenticateResultFeature>()?.AuthenticateResult?.Ticket;
        var scheme = ticket?.AuthenticationScheme ?? subject.Subject?.AuthenticationType;
        // A large cookie is split into NAMEC1, NAMEC2 and so on.
        return options.Get(scheme).Cookie.Name is { } name
            && (cookie == name || cookie.AsSpan().TrimEnd("0123456789").SequenceEqual($"{name}C"));
    }

    /// <summary>A tenant can have a domain, but an address, a plain name, or a name in Kubernetes or a test cluster
    /// is that of an instance.</summary>
    private static string DomainOf(string host)
    {
        var name = new HostString(host).Host.ToLowerInvariant();
        var isOfInstance = !name.Contains('.') || IPAddress.TryParse(name, out _)
            || name.EndsWith(".cluster.local", IgnoreCase) || name.EndsWith(".invalid", IgnoreCase);
        return isOfInstance ? "" : name;
    }

    private void AddHeader(string header, string value, bool hasSubject)
    {
        var isIgnored = CallerNames.IsOfTransport(header) || (hasSubject && CallerNames.IsCredential(header));
        if (isIgnored || header.Equals(HeaderNames.Cookie, IgnoreCase))
            return;
        if (CallerNames.HostHeaders.Contains(header))
            value = DomainOf(value);
        if (header.Equals(HeaderNames.Baggage, IgnoreCase))
            value = CallerNames.WithoutTraceBaggage(value);
        var isIdentity = CallerNames.TenantHeaders.Contains(header)
            || (!hasSubject && CallerNames.SubjectHeaders.Contains(header));
        if (value.Length > 0)
            Add($"the header {header.ToLowerInvariant()}", value, isIdentity);
    }

    /// <summary>Each part has its length, so different facts never give the same text.</summary>
    private void Add(string name, string value, bool isIdentity)
    {
        var text = $"{name.Length}:{name}{value.Length}:{value}";
        if (isIdentity)
            identity.Add(text);
        else
            details[text] = name;
    }
}
