using System.Security.Claims;
using Divvy.Access.Roles;

namespace Divvy.WebConsole.Hosting;

/// <summary>Carries a caller from a request into its circuit, by the way that Blazor has for users.</summary>
internal sealed class CallerPrincipal(Caller caller) : ClaimsPrincipal(new ClaimsIdentity())
{
    public Caller Caller => caller;
}
