using System.Text.Json;
using Divvy.TestKit;

namespace Divvy.Cli.Tests;

/// <summary>A node joins as a learner, so a cluster survives a crash only some time after its nodes are ready.</summary>
internal static class StoreVoters
{
    public static async Task WaitForAsync(string admin, int count)
    {
        using var http = new HttpClient();
        await Eventually.Until(async () => await CountAsync() == count, $"{count} voters");

        async Task<int> CountAsync()
        {
            using var response = await http.PostAsJsonAsync($"http://{admin}/v3/cluster/member/list", new { linearizable = true });
            if (!response.IsSuccessStatusCode)
                return 0;
            var list = await response.Content.ReadFromJsonAsync<JsonElement>();
            return list.GetProperty("members").EnumerateArray().Count(member => !member.TryGetProperty("isLearner", out _));
        }
    }
}
