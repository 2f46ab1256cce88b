using System.Security.Claims;
using Divvy.Client.Routing;
using Divvy.Entities;
using Notebooks.Contracts;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddShardRouter("notebooks");
builder.Services.AddEntityClient("notebooks");
var app = builder.Build();
var entities = app.Services.GetRequiredService<EntityClient>();

// This login believes the token USER@TENANT. A real application validates its tokens, for example with AddJwtBearer.
app.Use((context, next) =>
{
    if (context.Request.Headers.Authorization.ToString().Split(' ', '@') is ["Bearer", var user, var tenant])
        context.User = new(new ClaimsIdentity([new("sub", user), new("tenant", tenant)], "demo"));
    return next(context);
});

var notebook = app.MapGroup("/{tenant}/notebooks/{id:guid}");
notebook.MapPost("", (string tenant, Guid id, string text, ClaimsPrincipal user) => Open(tenant, id, user).AddAsync(text));
notebook.MapGet("", (string tenant, Guid id, ClaimsPrincipal user) => Open(tenant, id, user).ReadAsync());
notebook.MapDelete("", (string tenant, Guid id, ClaimsPrincipal user) => Open(tenant, id, user).EraseAsync());
app.Run();

EntityRef<INotebook> Open(string tenant, Guid id, ClaimsPrincipal user) => entities.For(user).Get<INotebook>($"{tenant}/{id}");
