using Divvy.Programs.Recording;

namespace Divvy.Programs.Node;

/// <summary>Reaches the recorder in the soak's process. It has no timeout, which would expire while the node is frozen.</summary>
internal sealed class OutsideClient(Uri address) : IOutside
{
    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false })
    {
        BaseAddress = address,
        Timeout = Timeout.InfiniteTimeSpan,
    };

    public async Task<RunTicket> BeginAsync(RunStart start)
    {
        using var response = await PostAsync("begin", start);
        return (await response.Content.ReadFromJsonAsync<RunTicket>())!;
    }

    public Task EndAsync(RunEnd end) => PostAsync("end", end);

    public Task WriteRowsAsync(IReadOnlyList<Row> rows) => PostAsync("rows", rows);

    public async Task<IReadOnlyList<Row>> ReadRowsAsync() => (await http.GetFromJsonAsync<Row[]>("rows"))!;

    public async Task<TableOwner> ReadOwnerAsync(string projection) => (await http.GetFromJsonAsync<TableOwner>($"owners/{projection}"))!;

    public async Task<bool> TryWriteOwnerAsync(string projection, string? expected, TableOwner owner)
    {
        using var response = await PostAsync($"owners/{projection}?expected={Uri.EscapeDataString(expected ?? "")}", owner);
        return await response.Content.ReadFromJsonAsync<bool>();
    }

    public async Task<LogPage> ReadLogAsync(int from) => (await http.GetFromJsonAsync<LogPage>($"log?from={from}"))!;

    private async Task<HttpResponseMessage> PostAsync<T>(string path, T body)
    {
        var response = await http.PostAsJsonAsync(path, body);
        return response.EnsureSuccessStatusCode();
    }
}
