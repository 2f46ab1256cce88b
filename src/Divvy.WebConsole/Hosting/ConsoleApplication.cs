using System.Diagnostics.CodeAnalysis;
using Divvy.Access;
using Divvy.Coordination;
using Divvy.WebConsole.Boards;
using Divvy.WebConsole.Metrics;
using Divvy.WebConsole.Parts;
using Divvy.WebConsole.Text;
using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Divvy.WebConsole.Hosting;

/// <summary>Blazor and the endpoints around it as an application of its own, without a port: it is handed the requests
/// that the server's door has let in, and shares no service or setting with the server or its host.</summary>
internal sealed class ConsoleApplication(WebApplication application, HandedServer server) : IAsyncDisposable
{
    [RequiresUnreferencedCode("Blazor Server does not support trimming.")]
    public static async Task<ConsoleApplication> StartAsync(
        CoordinationServer coordination, AccessDoor door, MemberSource members, ILoggerFactory loggers)
    {
        var builder = WebApplication.CreateEmptyBuilder(new()
        {
            ApplicationName = typeof(ConsoleApplication).Assembly.GetName().Name,
            ContentRootPath = AppContext.BaseDirectory,
            EnvironmentName = Environments.Production,
        });
        var (services, server) = (builder.Services, new HandedServer());
        builder.Logging.AddProvider(new LentLoggers(loggers)).SetMinimumLevel(LogLevel.Warning);
        services.AddRouting().AddRazorComponents()
            // All that a page needs is in its address, so one that has lost its server is loaded anew.
            .AddInteractiveServerComponents(circuits => circuits.DisconnectedCircuitMaxRetained = 0)
            .AddHubOptions(hub => hub.KeepAliveInterval = TimeSpan.FromSeconds(3));
        // Keys stay in memory. The one hosted service so far would make some in the home folder.
        services.RemoveAll<IHostedService>();
        services.AddSingleton<IDataProtectionProvider>(new EphemeralDataProtectionProvider());
        services.AddSingleton<IAntiforgery, NoAntiforgery>().AddSingleton(door);
        services.AddSingleton<IServer>(server).AddSingleton<IHostLifetime>(server).AddSingleton<IStartupFilter>(server);
        services.AddSingleton(_ => new ClusterBoard(coordination.AdminServices, members)).AddScoped<Visit>();
        var application = builder.Build();
        var login = new LoginEndpoints(door);
        var data = new DataEndpoints(application.Services.GetRequiredService<ClusterBoard>());
        application.UseStatusCodePages("text/plain", $"{{0}}. The console is at {Links.Root}/");
        application.MapGet("/login", login.ShowAsync);
        application.MapPost("/login", login.LogInAsync);
        application.MapPost("/logout", login.LogOutAsync);
        application.MapGet("/data/{name}", data.ServeAsync);
        application.MapRazorComponents<App>().DisableAntiforgery().AddInteractiveServerRenderMode(options =>
            (options.ContentSecurityFrameAncestorsPolicy, options.DisableWebSocketCompression) = (null, true));
        await application.StartAsync();
        return new ConsoleApplication(application, server);
    }

    public Task ServeAsync(HttpContext http)
    {
        if (AccessDoor.CallerOf(http) is { } caller)
            http.User = new CallerPrincipal(caller);
        return server.ServeAsync(http, Links.Root);
    }

    public async ValueTask DisposeAsync()
    {
        await application.StopAsync();
        await application.DisposeAsync();
    }
}
