namespace Divvy.Packages.Tests.Upgrades;

/// <summary>Calls the club program. Each method takes a number that chooses the node, and throws unless it succeeds.</summary>
internal sealed class ClubClient(Stage stage, NodeSet nodes)
{
    /// <summary>For a slow machine.</summary>
    public static string[] Patient { get; } = ["--Divvy:Node:ElectionTimeout=2s", "--Divvy:Store:WriteTimeout=00:01:00"];

    public async Task StartAllAsync(string program, Func<int, string[]>? arguments = null)
    {
        await nodes.StartAllAsync(program, node => [.. Patient, .. arguments?.Invoke(node) ?? []]);
        foreach (var node in nodes.All)
            await UntilReadyAsync(node);
    }

    public Task UntilReadyAsync(int node) => stage.UntilOkAsync($"{nodes.Urls[node]}/ready");

    public Task<int> PayAsync(int node, string member, int amount, string? idempotencyKey) =>
        SendAsync<int>(HttpMethod.Post, node, $"pay?{Id(member)}&amount={amount}", idempotencyKey);

    public Task<int> GiveAsync(int node, string member, string to) =>
        SendAsync<int>(HttpMethod.Post, node, $"give?{Id(member)}&to={Uri.EscapeDataString(to)}");

    /// <summary>Sends a message that is parked.</summary>
    public Task<int> SpoilAsync(int node, string member) => SendAsync<int>(HttpMethod.Post, node, $"spoil?{Id(member)}&to=spoiled");

    public Task<int> NoteAsync(int node, string member) => SendAsync<int>(HttpMethod.Post, node, $"note?{Id(member)}");

    public Task<Card> ShowAsync(int node, string member) => SendAsync<Card>(HttpMethod.Get, node, $"member?{Id(member)}");

    public Task<Published[]> EventsAsync(int node, string member, int count) =>
        SendAsync<Published[]>(HttpMethod.Get, node, $"events?{Id(member)}&count={count}");

    public Task<string[]> ListAsync(int node) => SendAsync<string[]>(HttpMethod.Get, node, "members");

    private static string Id(string member) => $"id={Uri.EscapeDataString(member)}";

    private async Task<T> SendAsync<T>(HttpMethod method, int node, string path, string? idempotencyKey = null)
    {
        using var request = new HttpRequestMessage(method, $"{nodes.Urls[node % nodes.Urls.Length]}/{path}");
        if (idempotencyKey is not null)
            request.Headers.Add("Idempotency-Key", idempotencyKey);
        using var response = await stage.Http.SendAsync(request);
        if (!response.IsSuccessStatusCode)
            throw new HttpRequestException($"{path}: {response.StatusCode}: {await response.Content.ReadAsStringAsync()}");
        return (await response.Content.ReadFromJsonAsync<T>())!;
    }

    public sealed record Card(int Number, int Paid, int Reminded, string[] Gifts);

    public sealed record Published(long Sequence, string Value);
}
