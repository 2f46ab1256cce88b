using System.Net;
using Divvy.Programs.Recording;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.Soak;

/// <summary>Serves the recorder, the table and the log to the nodes.</summary>
internal static class OutsideServer
{
    public static async Task<WebApplication> StartAsync(IOutside outside)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Logging.AddConsole().SetMinimumLevel(LogLevel.Error);
        builder.Services.AddRoutingCore();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, 0);
            // A node can be frozen in the middle of a request.
            kestrel.Limits.MinRequestBodyDataRate = null;
            kestrel.Limits.MinResponseDataRate = null;
        });
        var app = builder.Build();
        app.MapPost("/begin", (RunStart start) => outside.BeginAsync(start));
        app.MapPost("/end", (RunEnd end) => outside.EndAsync(end));
        app.MapPost("/rows", (Row[] rows) => outside.WriteRowsAsync(rows));
        app.MapGet("/rows", () => outside.ReadRowsAsync());
        app.MapGet("/owners/{projection}", (string projection) => outside.ReadOwnerAsync(projection));
        app.MapPost("/owners/{projection}", (string projection, string? expected, TableOwner owner) =>
            outside.TryWriteOwnerAsync(projection, expected, owner));
        app.MapGet("/log", (int from) => outside.ReadLogAsync(from));
        await app.StartAsync();
        return app;
    }
}
