using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Deque.AxeCore.Commons;
using Divvy.TestKit;
using Microsoft.Playwright;

namespace Divvy.WebConsole.Tests.Browsing;

/// <summary>A page in the browser. Whatever a test does, it ends by checking that no other host was asked, that the
/// content security policy had nothing to refuse, and that nothing was thrown on either side.</summary>
internal sealed class Tab : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> requests = new();
    private readonly ConcurrentQueue<string> errors = new();
    private readonly CollectedLog log;

    public Tab(IPage page, string root, CollectedLog log)
    {
        (Page, Root, this.log) = (page, root, log);
        page.Context.Request += (_, request) => requests.Enqueue(request.Url);
        page.WebSocket += (_, socket) => requests.Enqueue(socket.Url);
        page.PageError += (_, error) => errors.Enqueue(error);
        page.Console += (_, message) =>
        {
            if (message.Text.Contains("Content Security Policy"))
                errors.Enqueue(message.Text);
        };
    }

    public IPage Page { get; }

    public string Root { get; }

    public ILocator Dialog => Page.GetByRole(AriaRole.Dialog);

    public ILocator Button(string name) => Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true }).First;

    public ILocator Link(string name) => Page.GetByRole(AriaRole.Link, new() { Name = name, Exact = true }).First;

    public async Task LogInAsync(string user)
    {
        await Page.GetByLabel("Token").FillAsync(user);
        await Page.Keyboard.PressAsync("Enter");
        await LiveAsync();
    }

    public Task LiveAsync() => Page.Locator("#console:not([inert]) [data-live]").WaitForAsync();

    /// <summary>As a link does.</summary>
    public async Task GoAsync(string path, string expected)
    {
        await Page.EvaluateAsync("path => Blazor.navigateTo(path)", Root + path);
        await SeeAsync(expected);
    }

    /// <summary>Waits for text on the screen, in which all space between words and cells is one blank.</summary>
    public Task SeeAsync(string pattern) => Eventually.HoldsAsync(async () =>
    {
        var text = await TextAsync();
        Regex.IsMatch(text, pattern).ShouldBeTrue($"no /{pattern}/ in: {text}");
    });

    public async Task<string> TextAsync() => Regex.Replace(await Page.Locator("main").InnerTextAsync(), @"\s+", " ");

    /// <summary>Presses a verb's button, fills its form, reads the consequence and confirms.</summary>
    public async Task DoAsync(string verb, string consequence, params (string Label, string Value)[] form)
    {
        await Button(verb).ClickAsync();
        foreach (var (label, value) in form)
        {
            var input = Dialog.GetByLabel(label).And(Page.Locator("input, select"));
            var isChoice = await input.EvaluateAsync<bool>("input => input.tagName === 'SELECT'");
            await (isChoice ? input.SelectOptionAsync(value) : input.FillAsync(value));
        }
        await SeeAsync($"What will happen.*{consequence}");
        await Button("Confirm").ClickAsync();
        await Dialog.WaitForAsync(new() { State = WaitForSelectorState.Detached });
    }

    public async Task SetSchemeAsync(ColorScheme scheme)
    {
        await Page.EmulateMediaAsync(new() { ColorScheme = scheme });
        await Assertions.Expect(Page.Locator("body"))
            .ToHaveCSSAsync("color", scheme == ColorScheme.Dark ? "rgb(245, 245, 245)" : "rgb(36, 36, 36)");
    }

    /// <summary>By axe's default rules, and in the dark by those about colours. Buttons fade from one to the other, so it
    /// may take a second look.</summary>
    public async Task CheckAccessibilityAsync()
    {
        const string Run = """
            async isDark => (await axe.run({
                preload: false, resultTypes: ['violations'], ...isDark && { runOnly: ['color-contrast', 'link-in-text-block'] },
            })).violations.map(one => `${one.id}: ${one.nodes[0].html}`)
            """;
        await Page.WaitForLoadStateAsync();
        if (await Page.EvaluateAsync<bool>("!window.axe"))
            await Page.EvaluateAsync($"() => {{ {new BundledAxeScriptProvider().GetScript()}\n}}");
        foreach (var scheme in new[] { ColorScheme.Dark, ColorScheme.Light })
        {
            await SetSchemeAsync(scheme);
            await Eventually.HoldsAsync(async () =>
                (await Page.EvaluateAsync<string[]>(Run, scheme == ColorScheme.Dark)).ShouldBeEmpty($"{Page.Url}, {scheme}"));
        }
    }

    public async ValueTask DisposeAsync()
    {
        // Blazor's script complains of what it was sending when its connection ends.
        var seen = errors.Where(error => !Regex.IsMatch(error, "connection|circuit|websocket", RegexOptions.IgnoreCase))
            .Concat(log.Details.Where(line => !line.Contains("JSDisconnectedException"))).ToList();
        await Page.Context.DisposeAsync();
        seen.ShouldBeEmpty();
        requests.Select(url => new Uri(url).Authority).Distinct().ShouldBe([new Uri(Root).Authority]);
    }
}
