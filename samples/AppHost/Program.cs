// Two services under Aspire: nodes with only a database, and instances with a server. See docs/guides/aspire.md.
using Divvy.Hosting.Aspire;

var builder = DistributedApplication.CreateBuilder(args);

builder.AddDotnetProject("bank", "../Entities", options => options.ExcludeLaunchProfile = true)
    .WithHttpEndpoint(int.Parse(builder.Configuration["BankPort"] ?? "5002"))
    .WithReplicas(3)
    .WithEnvironment("Divvy__Node__Diskless", "true")              // without the database, do not start
    .WithEnvironment("Divvy__Store__ConnectionString", builder.AddConnectionString("postgres"));

var shards = builder.AddDivvy("shards")
    .WithNamespace("game", sessionTtl: TimeSpan.FromSeconds(30))
    .WithProgram((string)AppContext.GetData("DivvyProgram")!);     // leave this out in your own app host

builder.AddDotnetProject("game", "../GameSessions")
    .WithHttpEndpoint(int.Parse(builder.Configuration["GamePort"] ?? "5001"))
    .WithReplicas(2)
    .WithReference(shards)
    .WaitFor(shards);

builder.Build().Run();
