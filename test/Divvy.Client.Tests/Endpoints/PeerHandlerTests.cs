using System.Net;
using Divvy.Client.Hosting;
using Divvy.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Divvy.Client.Tests.Endpoints;

/// <summary>An application gives the host a handler of its own, with the defaults of .NET.</summary>
public sealed class PeerHandlerTests : IAsyncLifetime
{
    private readonly WebApplication owner = TestApplication.CreateBuilder().Build();

    public Task InitializeAsync()
    {
        owner.MapGet("/login", (HttpResponse response) =>
        {
            response.Cookies.Append("session", "ann");
            return Results.Redirect("/cookies");
        });
        owner.MapGet("/cookies", (HttpRequest request) => $"{request.Headers.Cookie}");
        return owner.StartAsync();
    }

    public async Task DisposeAsync() => await owner.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Send_AfterAnotherCallersLogin_CarriesNoCookie(bool usesSockets)
    {
        using HttpMessageHandler handler = usesSockets ? new SocketsHttpHandler { UseProxy = false } : new HttpClientHandler { UseProxy = false };
        using var peers = PeerClient.Create(new ShardHostOptions { PeerHandler = handler });

        using var login = await GetAsync(peers, "/login");
        using var next = await GetAsync(peers, "/cookies");

        (await next.Content.ReadAsStringAsync()).ShouldBeEmpty();
        login.StatusCode.ShouldBe(HttpStatusCode.Redirect);
    }

    [Fact]
    public async Task Create_WithAHandlerThatKeepsCookiesAndIsInUse_NamesTheSettings()
    {
        using var handler = new SocketsHttpHandler { UseProxy = false };
        using var other = new HttpMessageInvoker(handler);
        using var response = await GetAsync(other, "/cookies");

        Should.Throw<InvalidOperationException>(() => PeerClient.Create(new ShardHostOptions { PeerHandler = handler }))
            .Message.ShouldContain("set its UseCookies and AllowAutoRedirect to false");
    }

    private async Task<HttpResponseMessage> GetAsync(HttpMessageInvoker http, string path)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, owner.Urls.Single() + path);
        return await http.SendAsync(request, CancellationToken.None);
    }
}
