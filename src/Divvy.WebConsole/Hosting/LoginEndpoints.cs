using Divvy.Access;
using Divvy.Access.Roles;
using Divvy.WebConsole.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Divvy.WebConsole.Hosting;

/// <summary>The login form and the logout. Plain posts: a circuit cannot set a cookie.</summary>
internal sealed class LoginEndpoints(AccessDoor door)
{
    private const int MaxFormBytes = 64 << 10;

    public Task ShowAsync(HttpContext http) => AnswerAsync(http, StatusCodes.Status200OK, null);

    public async Task LogInAsync(HttpContext http)
    {
        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
            limit.MaxRequestBodySize = MaxFormBytes;
        try
        {
            var form = http.Request.HasFormContentType
                ? await http.Request.ReadFormAsync(http.RequestAborted)
                : FormCollection.Empty;
            await door.LogInAsync(http, form["token"].ToString());
            http.Response.Redirect(Links.Local(http.Request.Query["next"]));
        }
        catch (Exception failure) when (failure is AccessDeniedException or InvalidDataException or IOException)
        {
            var problem = failure is AccessDeniedException ? failure.Message : "the form cannot be read";
            await AnswerAsync(http, StatusCodes.Status400BadRequest, problem);
        }
    }

    public async Task LogOutAsync(HttpContext http)
    {
        try
        {
            door.LogOut(http);
            http.Response.Redirect(Links.Login);
        }
        catch (AccessDeniedException denial)
        {
            await AnswerAsync(http, StatusCodes.Status400BadRequest, denial.Message);
        }
    }

    private Task AnswerAsync(HttpContext http, int status, string? problem) => new RazorComponentResult<LoginPage>(
        new { door.Control.HasUsers, Problem = problem, Next = Links.Local(http.Request.Query["next"]) })
    {
        StatusCode = status,
    }.ExecuteAsync(http);
}
