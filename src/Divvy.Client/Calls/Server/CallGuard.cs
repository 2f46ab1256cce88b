using System.Reflection;
using Microsoft.AspNetCore.Authorization;

namespace Divvy.Client.Calls.Server;

/// <summary>Something that callers can be forbidden to use: a kind of call, or a method of an entity.</summary>
internal class CallGuard(string name)
{
    public string Name => name;

    /// <summary>The <c>[Authorize]</c> attributes that apply to it.</summary>
    public IReadOnlyList<IAuthorizeData> Authorization { get; private set; } = [];

    /// <summary>The attributes that apply to it and bring requirements of their own.</summary>
    public IReadOnlyList<IAuthorizationRequirementData> Requirements { get; private set; } = [];

    public bool HasPolicy => Authorization.Count > 0 || Requirements.Count > 0;

    /// <summary>Applies the attributes of a method and its class, as ASP.NET Core does for an action.</summary>
    public void Authorize(params MemberInfo?[] members)
    {
        var attributes = members.SelectMany(member => member?.GetCustomAttributes(inherit: true) ?? []).ToList();
        if (attributes.OfType<IAllowAnonymous>().Any())
            attributes.Clear();
        Authorization = [.. attributes.OfType<IAuthorizeData>()];
        Requirements = [.. attributes.OfType<IAuthorizationRequirementData>()];
    }
}
