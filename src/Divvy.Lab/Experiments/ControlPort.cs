using Divvy.Commands.Output;
using Divvy.Server;
using Divvy.Server.Addresses;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Divvy.Lab.Experiments;

/// <summary>A small HTTP server through which faults are set, with bodies of plain text as <c>curl -d</c> sends them.
/// </summary>
internal static class ControlPort
{
    private const int LongestBody = 1024;

    /// <exception cref="CommandException">The port is taken.</exception>
    public static async Task<WebApplication> StartAsync(
        ListenAddress address, Action<WebApplication> map, CancellationToken cancellationToken)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddRoutingCore().AddSingleton<IHostLifetime, NoSignals>();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.Limits.MaxRequestBodySize = LongestBody;
            kestrel.Listen(address.Address, address.Port);
        });
        var app = builder.Build();
        map(app);
        try
        {
            await app.StartAsync(cancellationToken);
            return app;
        }
        catch (IOException failure)
        {
            await app.DisposeAsync();
            throw new CommandException(ExitCode.Conflict, $"cannot listen on {address}: {failure.Message}", failure);
        }
    }

    public static async Task<string> BodyAsync(HttpRequest request)
    {
        using var reader = new StreamReader(request.Body);
        return (await reader.ReadToEndAsync(request.HttpContext.RequestAborted)).Trim();
    }

    public static IResult Refuse(string why, int status = StatusCodes.Status400BadRequest) =>
        Results.Text($"{why}\n", statusCode: status);
}
