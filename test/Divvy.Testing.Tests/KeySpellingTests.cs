namespace Divvy.Testing.Tests;

/// <summary>A key in the path that the handler sees in another spelling, sent to each of three instances.</summary>
[Trait("Category", "Slow")]
public sealed class KeySpellingTests : IAsyncLifetime
{
    private TestCluster cluster = null!;

    public async Task InitializeAsync() => cluster = await TestCluster.StartAsync<Program>();

    public async Task DisposeAsync() => await cluster.DisposeAsync();

    [Theory]
    [InlineData("/text/a%2Fb#", "/text/a%2Fb#", "a%2Fb#")]
    [InlineData("/int/00#", "/int/#", "#")]
    [InlineData("/key/+#", "/key/0#", "#")]
    [InlineData("/guid/3F2504E0-4F89-11D3-9A0C-0305E82C330#", "/text/3f2504e0-4f89-11d3-9a0c-0305e82c330#", "3f2504e0-4f89-11d3-9a0c-0305e82c330#")]
    [InlineData("/guid/3f2504e04f8911d39a0c0305e82c330#?format=N", "/guid/3f2504e0-4f89-11d3-9a0c-0305e82c330#", "3f2504e0-4f89-11d3-9a0c-0305e82c330#")]
    public async Task Spellings_OfOneKey_ShareItsValues(string one, string other, string key)
    {
        foreach (var digit in "123456789")
        {
            var count = 0;
            foreach (var client in cluster.Instances.Select(instance => instance.CreateClient()))
            {
                (await client.PostTextAsync(one.Replace('#', digit))).ShouldBe($"{key.Replace('#', digit)} {++count}");
                (await client.PostTextAsync(other.Replace('#', digit))).ShouldBe($"{key.Replace('#', digit)} {++count}");
            }
        }
    }

    /// <summary><c>RouteText</c> stores as earlier versions did.</summary>
    [Fact]
    public async Task Spelling_WithStoredValues_StaysAKeyOfItsOwn()
    {
        foreach (var digit in "123456789")
        {
            (await cluster.CreateClient().PostTextAsync($"/written/00{digit}")).ShouldBe($"00{digit} 1");
            foreach (var (index, instance) in cluster.Instances.Index())
            {
                (await instance.CreateClient().PostTextAsync($"/key/00{digit}")).ShouldBe($"00{digit} {index + 2}");
                (await instance.CreateClient().PostTextAsync($"/key/0{digit}")).ShouldBe($"{digit} {index + 1}");
            }
        }
    }
}
