using System.Collections.Concurrent;

namespace Shop;

/// <summary>Stands in for a payment provider. It declines the card "declined", and loses its first response for the
/// card "flaky".</summary>
internal static class DemoProvider
{
    public static void Map(WebApplication app)
    {
        // The amount of each charge, or 0 after its refund.
        var charges = new ConcurrentDictionary<Guid, int>();
        app.MapPut("/provider/charges/{id}", (Guid id, ChargeRequest charge) =>
        {
            if (charge.Card == "declined")
                return Results.StatusCode(StatusCodes.Status402PaymentRequired);
            var isNew = charges.TryAdd(id, charge.Cents);
            return isNew && charge.Card == "flaky" ? Results.StatusCode(StatusCodes.Status504GatewayTimeout) : Results.Ok();
        });
        app.MapDelete("/provider/charges/{id}", (Guid id) => charges[id] = 0);
        app.MapGet("/provider/charges", () => charges);
    }

    internal sealed record ChargeRequest(string Card, int Cents);
}
