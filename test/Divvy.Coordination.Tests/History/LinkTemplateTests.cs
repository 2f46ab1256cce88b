using Divvy.Coordination.Admin;

namespace Divvy.Coordination.Tests.History;

public sealed class LinkTemplateTests
{
    private static readonly DateTimeOffset From = new(2026, 3, 1, 13, 0, 0, TimeSpan.FromHours(1));

    [Theory]
    [InlineData("https://logs.example/?q={namespace}/{instance}/{shard}", "https://logs.example/?q=game/a%3A1/")]
    [InlineData("HTTP://logs.example/?from={from}&to={TO_MS}", "HTTP://logs.example/?from=2026-03-01T12%3A00%3A00Z&to=1772366460000")]
    [InlineData("https://logs.example/?q=%7Bpod%3D%22%7Binstance%7D%22%7D", "https://logs.example/?q=%7Bpod%3D%22a%3A1%22%7D")]
    [InlineData("""https://logs.example/?left={"expr":"{pod=\"{instance}\"}"}""", """https://logs.example/?left={"expr":"{pod=\"a%3A1\"}"}""")]
    public void Expand_ValidTemplate_FillsAndEscapesItsPlaceholders(string template, string url)
    {
        LinkTemplate.FindFault(template).ShouldBeNull();
        LinkTemplate.Expand(template, "game", "a:1", null, From, From.AddMinutes(1)).ShouldBe(url);
    }

    [Theory]
    [InlineData("javascript:alert(1)//https://", "must be a URL")]
    [InlineData("logs.example/{instance}", "must be a URL")]
    [InlineData("https://", "must be a URL")]
    [InlineData("https://logs.example/{pod}", "unknown placeholder {pod}; use {namespace}")]
    public void FindFault_InvalidTemplate_NamesTheCause(string template, string fault) =>
        LinkTemplate.FindFault(template).ShouldNotBeNull().ShouldContain(fault);

    [Fact]
    public void Expand_RandomText_IsAWebAddressOrNothing()
    {
        string[] parts = ["https://", "javascript:", "{", "}", "%7B", "%7D", "instance", "from", "a", "/", " ", "\n", "\ud800", "@", ":"];
        var dice = new Random(1);
        var urls = Enumerable.Range(0, 20_000).Select(_ => string.Concat(dice.GetItems(parts, dice.Next(8))))
            .Select(template => LinkTemplate.Expand(template, "game", "\ud800", "", From, From)).OfType<string>().ToList();
        urls.Count.ShouldBeGreaterThan(50);
        urls.ShouldAllBe(url => url.StartsWith("https://"));
    }
}
