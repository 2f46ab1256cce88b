using Divvy.Entities;

namespace Divvy.Exploration.Theater;

public sealed class Bank(Outside outside, HttpClient http) : Effect
{
    public async Task Debit()
    {
        var response = await PutAsync(); // RetryWithNewKey
        if (!outside.Has(Mistake.StatusIgnored)) // StatusIgnored
            response.EnsureSuccessStatusCode();
    }

    private async Task<HttpResponseMessage> PutAsync()
    {
        try
        {
            return await http.PutAsync($"http://bank.invalid/debits/{EntityKey}/{Id}", null);
        }
        catch (HttpRequestException) when (outside.Has(Mistake.RetryWithNewKey))
        {
            return await http.PutAsync($"http://bank.invalid/debits/{EntityKey}/{Guid.NewGuid()}", null);
        }
    }
}
