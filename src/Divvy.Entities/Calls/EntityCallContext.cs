using System.Collections.Immutable;
using System.Diagnostics;
using System.Security.Claims;
using Divvy.StorageFormats;

namespace Divvy.Entities;

/// <summary>On whose behalf an entity's method runs. A caller passes it with <c>EntityClient.For</c>, and it travels
/// on with the calls, messages, timers and effects of the turn.</summary>
/// <remarks>It has at most 1,024 bytes as UTF-8, including a few for each entry.</remarks>
public sealed record EntityCallContext
{
    internal const int MaxBytes = 1024;

    private static readonly string[] userClaims = [ClaimTypes.NameIdentifier, "sub", ClaimTypes.Name];

    private static readonly string[] tenantClaims =
        ["tenant", "tenant_id", "tid", "http://schemas.microsoft.com/identity/claims/tenantid", "org_id", "tenantid"];

    /// <summary>The context of a caller that has passed none, of a job, and of a stream's record.</summary>
    public static EntityCallContext Empty { get; } = new();

    public string? Tenant { get; init; }

    public string? User { get; init; }

    public string? CorrelationId { get; init; }

    /// <summary>Further values of your own.</summary>
    public ImmutableDictionary<string, string> Values { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>A digest of the signed-in caller, which <see cref="User"/> alone may not tell from another. The receipt
    /// of an idempotency key keeps it. 0: there is none.</summary>
    internal ulong Credentials { get; private init; }

    /// <summary>Takes the tenant and the user from authenticated claims, and never from a header. The correlation
    /// identifier is that of the current trace.</summary>
    /// <param name="user">The caller. The first of the claims <c>NameIdentifier</c>, <c>sub</c> and <c>Name</c> is the
    /// user.</param>
    /// <param name="tenantClaim">Default: the first of <c>tenant</c>, <c>tenant_id</c>, <c>tid</c>, <c>org_id</c> and
    /// <c>tenantid</c>.</param>
    public static EntityCallContext Of(ClaimsPrincipal user, string? tenantClaim = null)
    {
        ArgumentNullException.ThrowIfNull(user);
        var trusted = new ClaimsPrincipal(user.Identities.Where(identity => identity.IsAuthenticated));
        return new()
        {
            Tenant = FirstOf(trusted, tenantClaim is null ? tenantClaims : [tenantClaim]),
            User = FirstOf(trusted, userClaims),
            Credentials = trusted.Identities.Any() ? RequestCaller.DigestUser(trusted) : 0,
            CorrelationId = Activity.Current is { IdFormat: ActivityIdFormat.W3C } span ? $"{span.TraceId}" : null,
        };
    }

    /// <summary>A copy with one more of the <see cref="Values"/>.</summary>
    public EntityCallContext With(string name, string value) => this with { Values = Values.SetItem(name, value) };

    public bool Equals(EntityCallContext? other) => other is not null && ToMessage().Equals(other.ToMessage());

    public override int GetHashCode() => HashCode.Combine(Tenant, User, CorrelationId);

    /// <summary>A caller that passes a context relies on the filters, so it must not be ignored.</summary>
    /// <exception cref="InvalidOperationException">There is a context.</exception>
    internal static void RejectOutsideOfTurn(CallerContext? context, string operation)
    {
        if (context is not null)
        {
            throw new InvalidOperationException(
                $"{operation} is not a turn, so no filter would check its context. Authorize the caller first, for"
                    + " example with a [ReadOnly] call, and then use a client without For.");
        }
    }

    /// <summary>Names the receipt of an idempotency key. A repeated call gets its result without passing the filters,
    /// so callers must not share keys. An inherited context must not be passed: an entity's own key must mean the same
    /// whoever has caused its turn.</summary>
    internal static string NameOfKey(CallerContext? context, string key) => ValueNames.Digest(
        context is { HasTenant: true } or { HasUser: true }
            ? $"{context.Tenant.Length}/{context.Tenant}/{context.User.Length}/{context.User}/{key}"
            : key);

    internal static EntityCallContext Read(CallerContext? message) => message is null ? Empty : new()
    {
        Tenant = message.HasTenant ? message.Tenant : null,
        User = message.HasUser ? message.User : null,
        CorrelationId = message.HasCorrelationId ? message.CorrelationId : null,
        Values = message.Values.ToImmutableDictionary(),
    };

    internal CallerContext ToMessage()
    {
        var message = new CallerContext { Values = { Values } };
        if (Tenant is not null)
            message.Tenant = Tenant;
        if (User is not null)
            message.User = User;
        if (CorrelationId is not null)
            message.CorrelationId = CorrelationId;
        return message;
    }

    /// <summary>The identity of a JWT compares the types of its claims exactly, unlike other identities.</summary>
    private static string? FirstOf(ClaimsPrincipal user, string[] claims) => claims
        .Select(type => user.FindFirst(claim => type.Equals(claim.Type, StringComparison.OrdinalIgnoreCase))?.Value)
        .FirstOrDefault(value => !string.IsNullOrEmpty(value));
}
