using Divvy.Entities;
using Divvy.Node;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.PostgresBench;

/// <summary>A node that serves accounts over HTTP.</summary>
internal static class BankNode
{
    public static async Task<int> RunAsync(string[] arguments)
    {
        var builder = WebApplication.CreateSlimBuilder(arguments);
        builder.Logging.AddFilter("Microsoft", LogLevel.Warning).AddSimpleConsole(console => console.SingleLine = true);
        builder.AddShardNode(Cluster.Space).Services.AddEntity<Account>();
        var app = builder.Build();
        app.MapPost("/accounts/{id}", (string id, string to, long amount, EntityClient entities) =>
            entities.Get<Account>(id).TransferAsync(to, amount, timerMs: 1500)).WithIdempotencyKey();
        app.MapGet("/accounts/{id}", (string id, EntityClient entities) => entities.Get<Account>(id).ReadAsync());
        await app.RunAsync();
        return 0;
    }
}
