using Divvy.Access.Roles;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Divvy.Coordination.Admin;

/// <summary>Who may use an endpoint, and what the OpenAPI document says of it.</summary>
internal static class EndpointDescriptions
{
    public static RouteHandlerBuilder Describe<TResponse>(
        this RouteHandlerBuilder builder,
        AccessRule rule,
        string tag,
        string summary,
        int status = StatusCodes.Status200OK) =>
        builder.WithMetadata(rule).WithTags(tag).WithSummary(summary)
            .WithDescription(rule.Role is { } role ? $"Requires the role {new Grant(role)}." : "Requires no role.")
            .Produces<TResponse>(status)
            .ProducesProblem(StatusCodes.Status400BadRequest)
            .ProducesProblem(StatusCodes.Status401Unauthorized)
            .ProducesProblem(StatusCodes.Status403Forbidden)
            .ProducesProblem(StatusCodes.Status404NotFound)
            .ProducesProblem(StatusCodes.Status409Conflict)
            .ProducesProblem(StatusCodes.Status503ServiceUnavailable);
}
