using Divvy.Access.Audit;
using Divvy.Access.Browsers;
using Divvy.Access.Roles;
using Microsoft.AspNetCore.Http;

namespace Divvy.Access;

/// <summary>Authorization middleware for everything that a port serves. It finds the request's <see cref="AccessRule"/>
/// and <see cref="Caller"/>, allows or rejects the request, and audits named actions. A request without a rule requires
/// an admin of all namespaces, so a missing rule exposes nothing. Thread-safe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class AccessDoor(AccessControl control, AuditLog audit)
{
    private const string NamespaceValue = "ns";

    private static readonly AccessRule unruled = new(AccessRole.Admin);
    private static readonly TimeSpan recheckEvery = TimeSpan.FromSeconds(2);

    private readonly PagedRunSampler runs = new(control.Time);

    /// <summary>Returns the rule for a path and local port served by middleware or a library. Overrides the endpoint's
    /// rule.</summary>
    public Func<string, int, AccessRule?> RuleOfPath { get; init; } = static (_, _) => null;

    /// <summary>The namespace of routes that name none, where a port serves only one.</summary>
    public string? Namespace { get; init; }

    public AccessControl Control => control;

    public AuditLog Audit => audit;

    /// <summary>The authorized caller, or null if the rule requires none or this middleware did not run.</summary>
    public static Caller? CallerOf(HttpContext http) => http.Features.Get<Caller>();

    /// <summary>Runs after routing.</summary>
    public Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        var rule = RuleOfPath(http.Request.Path.Value ?? "", http.Connection.LocalPort)
            ?? http.GetEndpoint()?.Metadata.GetMetadata<AccessRule>();
        if (CrossSite.IsRejected(http.Request, rule?.IsForPrograms == true))
            return RejectAsync(http, null, new AccessDeniedException(CrossSite.Message, isUser: true), null);
        return rule is { Role: null } ? next(http) : AdmitAsync(http, rule ?? unruled, next);
    }

    /// <summary>Handles a posted login form and sets the cookie of a new session.</summary>
    /// <exception cref="AccessDeniedException">The token is invalid, or the form is cross-site.</exception>
    public async Task LogInAsync(HttpContext http, string token)
    {
        try
        {
            CrossSite.Check(http.Request);
            var user = await control.ByTokenAsync(token).ConfigureAwait(false);
            control.Sessions.Open(http, user);
            audit.Log(control.CallerOf(http, user), "login", "done");
        }
        catch (AccessDeniedException denial)
        {
            audit.Denied(control.CallerOf(http, null), "login", denial.Message);
            throw;
        }
    }

    /// <summary>Closes the session of the request, including for pages that are already open.</summary>
    /// <exception cref="AccessDeniedException">The form is cross-site.</exception>
    public void LogOut(HttpContext http)
    {
        CrossSite.Check(http.Request);
        control.Sessions.Close(http);
    }

    private async Task AdmitAsync(HttpContext http, AccessRule rule, RequestDelegate next)
    {
        var space = http.Request.RouteValues[NamespaceValue] as string ?? Namespace;
        Caller? caller = null;
        try
        {
            caller = await control.IdentifyAsync(http).ConfigureAwait(false);
            caller.Demand(rule, space);
            http.Features.Set(caller);
            await using var recheck = rule.EndsWithRole ? Recheck(http, caller, rule, space) : null;
            await (rule.Verb is null ? next(http) : RecordAsync(http, caller, rule, space, next))
                .ConfigureAwait(false);
        }
        catch (AccessDeniedException denial) when (!http.Response.HasStarted)
        {
            await RejectAsync(http, caller, denial, rule.LoginPath).ConfigureAwait(false);
        }
    }

    private Task RejectAsync(HttpContext http, Caller? caller, AccessDeniedException denial, string? loginPath)
    {
        var action = $"{http.Request.Method} {http.Request.Path}";
        audit.Denied(caller ?? control.CallerOf(http, null), action, denial.Message);
        return Refusal.WriteAsync(http, denial, loginPath);
    }

    private ITimer Recheck(HttpContext http, Caller caller, AccessRule rule, string? space) =>
        control.Time.CreateTimer(_ => AbortWithoutRole(http, caller, rule, space), null, recheckEvery, recheckEvery);

    private static void AbortWithoutRole(HttpContext http, Caller caller, AccessRule rule, string? space)
    {
        try
        {
            if (caller.May(rule, space))
                return;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // On a timer this would end the process. The client's next request reports the failure.
        }
        http.Abort();
    }

    private async Task RecordAsync(
        HttpContext http, Caller caller, AccessRule rule, string? space, RequestDelegate next)
    {
        var (request, verb, isDone) = (http.Request, rule.Verb!, false);
        var detail = rule.HasPrivateBody
            ? string.Join(' ', request.Query.Select(parameter => $"{parameter.Key}={parameter.Value}"))
            : await DetailAsync(request).ConfigureAwait(false);
        try
        {
            await next(http).ConfigureAwait(false);
            isDone = http.Response.StatusCode < StatusCodes.Status400BadRequest;
        }
        finally
        {
            if (!isDone || rule.PageParameter is not { } page
                || runs.ShouldRecord(caller, verb, space, isFirstPage: !request.Query.ContainsKey(page)))
                await audit.RecordAsync(caller, verb, space, detail, isDone).ConfigureAwait(false);
        }
    }

    /// <summary>What the route names, and the beginning of the body.</summary>
    private static async Task<string> DetailAsync(HttpRequest request)
    {
        request.EnableBuffering();
        var start = new char[4 * AuditLog.MaxTextLength];
        using var reader = new StreamReader(request.Body, leaveOpen: true);
        var length = await reader.ReadBlockAsync(start, request.HttpContext.RequestAborted).ConfigureAwait(false);
        request.Body.Position = 0;
        var words = new string(start, 0, length).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        var named = request.RouteValues.Where(one => one.Key != NamespaceValue).Select(one => one.Value);
        return string.Join(' ', named.Concat(words));
    }
}
