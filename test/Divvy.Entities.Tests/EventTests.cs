using System.Net;
using System.Net.ServerSentEvents;
using System.Net.WebSockets;
using System.Text;
using Divvy.Entities.Tests.Fixtures;
using Divvy.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

public sealed class EventTests
{
    [Fact]
    public async Task Subscribers_OverEachProtocol_StayConnectedWhileTheOwnerMovesStopsAndCrashes()
    {
        await using var world = await World.StartAsync(4, more: services => services.AddSingleton<IStartupFilter, RoomHubFilter>().AddSignalR());
        var front = world.Cluster.Instances.First(one => one != world.Cluster.OwnerOf("r"));
        var (http, room) = (front.CreateClient(), front.Services.GetRequiredService<EntityClient>().Get<Room>("r"));
        await room.SayAsync("ann", "before");
        using var response = await http.GetAsync("/rooms/r", HttpCompletionOption.ResponseHeadersRead);
        await using var events = SseParser.Create(await response.Content.ReadAsStreamAsync()).EnumerateAsync().GetAsyncEnumerator();
        using var socket = new ClientWebSocket();
        await socket.ConnectAsync(new("ws://localhost/rooms/r"), new HttpMessageInvoker(front.CreateHandler()), default);
        (await ReceiveAsync(socket)).ShouldBe("""{"sequence":1,"gap":false}""");
        await using var hub = new HubConnectionBuilder()
            .WithUrl("http://localhost/hub", options => (options.HttpMessageHandlerFactory, options.Transports) =
                (_ => front.CreateHandler(), Microsoft.AspNetCore.Http.Connections.HttpTransportType.ServerSentEvents)).Build();
        await hub.StartAsync();
        var lines = await hub.StreamAsChannelAsync<EntityEvent<Line>>("Listen", "r", 1L);

        var sequence = 1;
        foreach (var fault in new[] { "move", "drain", "crash" })
        {
            var owner = await world.Cluster.MoveAsync("r", world.Cluster.Instances.First(one => one != front && one != world.Cluster.OwnerOf("r")));
            await (fault == "drain" ? owner.DrainAsync() : fault == "crash" ? owner.CrashAsync() : Task.CompletedTask);
            if (fault == "drain")
                await world.Cluster.MoveAsync("r", front);
            await room.SayAsync("ann", fault);

            var json = $$"""{"user":"ann","text":"{{fault}}"}""";
            (await events.MoveNextAsync().AsTask().Within("an event")).ShouldBeTrue();
            (events.Current.EventId, events.Current.Data).ShouldBe(($"{++sequence}", json));
            (await ReceiveAsync(socket)).ShouldBe($$"""{"sequence":{{sequence}},"event":{{json}}}""");
            (await Eventually.Get(lines, "a line")).ShouldBe(new(sequence, new("ann", fault)));
        }

        await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, default).Within("the close");
    }

    [Fact]
    public async Task Subscriber_ThatResumesTooLate_IsToldOfTheGap()
    {
        await using var world = await World.StartAsync(options: options => options.MaxEvents = 2);
        var (http, room) = (world.Cluster.CreateClient(), world.ClientFor("r").Get<Room>("r"));
        foreach (var text in new[] { "1", "2", "3", "4" })
            await http.PostAsJsonAsync("/rooms/r", new Line("ann", text));

        (await room.ReadEventsAsync(after: 2).Take(2).ToListAsync()).Select(one => one.Value.Text).ShouldBe(["3", "4"]);
        (await Should.ThrowAsync<EventGapException>(room.ReadEventsAsync(after: 1).FirstAsync().AsTask())).ResumeAfter.ShouldBe(2);
        (await Should.ThrowAsync<EventGapException>(room.ReadEventsAsync(after: 9).FirstAsync().AsTask())).ResumeAfter.ShouldBe(4);
        http.DefaultRequestHeaders.Add("Last-Event-ID", "1");
        var items = await SseParser.Create(await http.GetStreamAsync("/rooms/r")).EnumerateAsync().Take(2).ToListAsync();
        items.Select(one => $"{one.EventType} {one.EventId}").ShouldBe(["gap 2", "message 3"]);
        (await world.Cluster.CreateClient().GetAsync("/rooms/r?after=x")).StatusCode.ShouldBe(HttpStatusCode.BadRequest);
        await world.AdvanceAsync(TimeSpan.FromHours(2));
        (await Should.ThrowAsync<EventGapException>(room.ReadEventsAsync(after: 2).FirstAsync().AsTask())).ResumeAfter.ShouldBe(4);
    }

    private static async Task<string> ReceiveAsync(WebSocket socket)
    {
        var buffer = new byte[1000];
        return Encoding.UTF8.GetString(buffer, 0, (await socket.ReceiveAsync(buffer, default).Within("a message")).Count);
    }

    public sealed class RoomHub(EntityClient entities) : Hub
    {
        public IAsyncEnumerable<EntityEvent<Line>> Listen(string room, long? after, CancellationToken cancellationToken) =>
            entities.Get<Room>(room).ReadEventsAsync(after, cancellationToken);
    }

    private sealed class RoomHubFilter : IStartupFilter
    {
        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
        {
            next(app);
            app.UseEndpoints(endpoints => endpoints.MapHub<RoomHub>("/hub"));
        };
    }
}
