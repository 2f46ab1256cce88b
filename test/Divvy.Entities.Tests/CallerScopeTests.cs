using System.Security.Claims;
using Divvy.Entities.Http;
using Microsoft.AspNetCore.Http;

namespace Divvy.Entities.Tests;

public sealed class CallerScopeTests
{
    [Theory]
    [InlineData("sub=ann", "sub=bob")]
    [InlineData("sub=7|shop=a", "sub=7|shop=b")]
    [InlineData("sub=a|b=c", "sub=ab=c")]
    [InlineData("sub=7|X-Tenant-Id: a", "sub=7|X-Tenant-Id: b")]
    [InlineData("role=service|Authorization: Key a", "role=service|Authorization: Key b")]
    [InlineData("Authorization: Basic a", "Authorization: Basic b")]
    [InlineData("Ocp-Apim-Subscription-Key: a", "Ocp-Apim-Subscription-Key: b")]
    [InlineData("X-Access-Token: a", "")]
    [InlineData("Cookie: __Host-id=a", "Cookie: __Host-id=b")]
    [InlineData("Cookie: _shop_session=a", "Cookie: _shop_session=b")]
    public void Of_CallersThatDiffer_Differs(string one, string other) => ScopeOf(one).ShouldNotBe(ScopeOf(other));

    [Theory]
    [InlineData("sub=ann|tid=a|exp=1|jti=x|Authorization: Bearer old", "tid=a|sub=ann|exp=2|jti=y|role=new|Authorization: Bearer new")]
    [InlineData("sub=ann|Cookie: login=old", "sub=ann|Cookie: login=renewed")]
    [InlineData("X-Api-Key: a|x-ms-client-request-id: 1|User-Agent: a/1", "x-api-key: a|x-ms-client-request-id: 2|User-Agent: a/2")]
    [InlineData("Cookie: cart=a; _ga=1|X-XSRF-TOKEN: 1|X-Client-IP: a", "Cookie: _ga=2; cart=a|X-XSRF-TOKEN: 2|X-Client-IP: b")]
    public void Of_ARepeatOfOneCaller_IsTheSame(string first, string repeat) => ScopeOf(repeat).ShouldBe(ScopeOf(first));

    /// <param name="facts">Claims and headers, separated by bars.</param>
    private static string ScopeOf(string facts)
    {
        var context = new DefaultHttpContext();
        List<Claim> claims = [];
        foreach (var fact in facts.Split('|', StringSplitOptions.RemoveEmptyEntries))
        {
            if (fact.Split(": ") is [var header, var value])
                context.Request.Headers[header] = value;
            else
                claims.Add(new(fact.Split('=', 2)[0], fact.Split('=', 2)[1]));
        }

        context.User = new(new ClaimsIdentity(claims, "test"));
        return CallerScope.Of(context);
    }
}
