using System.Net;
using System.Text.Json.Nodes;
using Divvy.Coordination.Admin;
using Divvy.Coordination.Layout;
using Divvy.Coordination.Tests.Fixtures;
using Divvy.TestKit;
using Divvy.TestKit.Clusters;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.OpenApi;

namespace Divvy.Coordination.Tests.Admin;

public sealed class OpenApiTests(StoreFixture stores) : IClassFixture<StoreFixture>
{
    [Fact]
    public async Task Document_ThatIsServed_DescribesTheRoutes()
    {
        await using var cluster = await TestCluster.StartAsync(stores, StoreKind.Embedded, new NamespaceConfig { Shards = 1 });
        var builder = TestApplication.CreateBuilder();
        // Generators of clients for the released document need not know a later version.
        builder.Services.Configure<OpenApiOptions>("v1", options => options.OpenApiVersion = OpenApiSpecVersion.OpenApi3_1);
        builder.Services.AddAdminApi().AddOpenApi("v1", options => options.AddDocumentTransformer((document, _, _) =>
        {
            document.Info.Title = "Divvy admin API";
            document.Info.Version = "v1";
            document.Info.Description = "Namespaces, instances, shards, plans and events of a Divvy cluster. Any server"
                + " can handle any request; errors are application/problem+json.";
            return Task.CompletedTask;
        }).AddSchemaTransformer(new SchemaComments()));
        await using var web = builder.Build();
        cluster.First.Server.MapAdmin(web);
        web.MapOpenApi("/generated/{documentName}.json");
        await web.StartAsync();
        using var http = new HttpClient { BaseAddress = new Uri(web.Urls.Single()) };

        var generated = await http.GetStringAsync("/generated/v1.json");

        if (Environment.GetEnvironmentVariable("REWRITE_SCENARIOS") == "1")
        {
            await File.WriteAllTextAsync(
                Path.Combine(Checkout.Root, "src/Divvy.Coordination/Admin/openapi.json"), generated.Replace(web.Urls.Single(), "/") + "\n");
        }
        JsonNode.DeepEquals(JsonNode.Parse(await http.GetStringAsync("/openapi/v1.json")), JsonNode.Parse(generated))
            .ShouldBeTrue("openapi.json is outdated: run this test with REWRITE_SCENARIOS=1, and build again");
        (await http.GetAsync("/openapi/v2.json")).StatusCode.ShouldBe(HttpStatusCode.NotFound);
    }
}
