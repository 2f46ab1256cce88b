using System.Net;

namespace Shop;

/// <summary>The calls to the payment provider.</summary>
public sealed class Payments(HttpClient provider) : Effect
{
    [RetryPolicy(For = "1d")]
    [Throws<CardDeclinedException>]
    public async Task<Receipt> Charge(string card, int cents, string? note = null, CancellationToken token = default)
    {
        // Every attempt has the same Id, so the provider charges once.
        using var response = await provider.PutAsJsonAsync($"/provider/charges/{Id}", new { card, cents }, token);
        if (response.StatusCode == HttpStatusCode.PaymentRequired)
            throw new CardDeclinedException();
        response.EnsureSuccessStatusCode();
        return new(Id, cents, note);
    }

    /// <summary>The provider also rejects a charge with this identifier that arrives later.</summary>
    [RetryPolicy(For = "30d")]
    public async Task Refund(Guid charge, CancellationToken token)
    {
        using var response = await provider.DeleteAsync($"/provider/charges/{charge}", token);
        response.EnsureSuccessStatusCode();
    }
}

public sealed record Receipt(Guid Charge, int Cents, string? Note);

public sealed class CardDeclinedException() : Exception("The card was declined.");
