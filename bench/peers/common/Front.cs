// With --front PORT: an endpoint that calls the key's owner, as a web application on each node would. ../bare asks it.
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;

public static class Front
{
    public static async Task StartAsync(string[] args, Func<string, Task<(long Value, string Who)>> call)
    {
        if (Args.Get(args, "front", "") is not { Length: > 0 } port) return;
        var builder = WebApplication.CreateSlimBuilder(["urls=http://127.0.0.1:" + port]);
        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        var app = builder.Build();
        app.MapPost("/counters/{counter}", async (string counter) =>
        {
            var (value, who) = await call(counter);
            return $"{value} {who}";
        });
        await app.StartAsync();
    }
}
