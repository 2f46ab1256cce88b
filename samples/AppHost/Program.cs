// A server and two replicas of a service under Aspire: see docs/guides/aspire.md.
using Divvy.Hosting.Aspire;

var builder = DistributedApplication.CreateBuilder(args);

var shards = builder.AddDivvy("shards")
    .WithNamespace("game", sessionTtl: TimeSpan.FromSeconds(30))
    .WithProgram((string)AppContext.GetData("DivvyProgram")!);     // leave this out in your own app host

builder.AddProject<Projects.GameSessions>("game")
    .WithHttpEndpoint(int.Parse(builder.Configuration["GamePort"] ?? "5001"))
    .WithReplicas(2)
    .WithReference(shards)
    .WaitFor(shards);

builder.Build().Run();
