using System.Text.Json.Serialization;
using Microsoft.EntityFrameworkCore;
using Shop;

var builder = WebApplication.CreateBuilder(args);
builder.AddShardNode("shop").Services.AddEntity<Cart>().AddEntity<Stock>().AddEntity<Order>().AddEntity<Subscription>();
builder.Services.AddEffect<Payments>(payments => payments.Timeout = TimeSpan.FromSeconds(30));
builder.Services.AddHttpClient<Payments>(http => http.BaseAddress = new(builder.Configuration["Provider"] ?? "http://127.0.0.1:5001"));
var admin = builder.Configuration.GetConnectionString("Admin") ?? "Data Source=divvy-data/shop-admin.db";
builder.Services.AddDbContext<AdminContext>(db => db.UseSqlite(admin));
builder.Services.AddProjection<Order>("orders").ToEntityFramework((AdminContext db) => db.Orders, (row, order) =>
{
    row.Customer = order.Customer;
    row.Status = order.Status;
    row.Cents = order.Cents;
});
builder.Services.ConfigureHttpJsonOptions(json => json.SerializerOptions.Converters.Add(new JsonStringEnumConverter()));
var app = builder.Build();
await AdminContext.CreateAsync(app.Services);

app.MapPost("/stock/{sku}", (string sku, int count, int cents, EntityClient entities) =>
    entities.Get<Stock>(sku).RefillAsync(count, cents));
app.MapGet("/stock/{sku}", (string sku, EntityClient entities) => entities.Get<Stock>(sku).ShowAsync());
app.MapPost("/carts/{customer}/items", (string customer, string sku, int count, EntityClient entities) =>
    entities.Get<Cart>(customer).AddAsync(sku, count));
app.MapPost("/carts/{customer}/checkout", async (string customer, string card, EntityClient entities) =>
{
    try
    {
        var order = await entities.Get<Cart>(customer).CheckoutAsync(card);
        return Results.Accepted($"/orders/{order}/outcome", order);
    }
    catch (EmptyCartException)
    {
        return Results.Conflict("The cart is empty.");
    }
}).WithIdempotencyKeyAt<Cart>("customer");
app.MapGet("/orders/{id}", (string id, EntityClient entities) => entities.Get<Order>(id).ShowAsync());
app.MapGet("/orders/{id}/outcome", async (string id, EntityClient entities, CancellationToken aborted) =>
    await entities.Get<Order>(id).WaitForOutcomeAsync(TimeSpan.FromSeconds(20), aborted) is { } order ? Results.Ok(order) : Results.Accepted());
app.MapPut("/subscriptions/{customer}", (string customer, string card, EntityClient entities) =>
    entities.Get<Subscription>(customer).StartAsync(card));
app.MapGet("/subscriptions/{customer}", (string customer, EntityClient entities) =>
    entities.Get<Subscription>(customer).ShowAsync());
app.MapGet("/admin/orders", (OrderStatus? status, AdminContext db) =>
    db.Orders.Where(order => status == null || order.Status == status).OrderBy(order => order.Id).Take(100).ToListAsync());

DemoProvider.Map(app);
await app.RunAsync();
