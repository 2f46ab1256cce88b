using Divvy.TestKit;
using Divvy.WebConsole.Boards;

namespace Divvy.WebConsole.Tests.Boards;

public sealed class SharedViewTests
{
    [Fact]
    public async Task View_AskedByMany_IsMadeOnceInItsLifeAndAfterAVerb()
    {
        var (time, life) = (new ManualTimeProvider(), TimeSpan.FromSeconds(1));
        var view = new SharedView<string>(time, () => life, before => Task.FromResult(before + "x"));

        for (var viewer = 0; viewer < 50; viewer++)
            (await view.GetAsync()).ShouldBe("x");
        view.Void();
        (await view.GetAsync()).ShouldBe("xx");
        time.Advance(life + SharedView<string>.Grace);
        (await view.GetAsync()).ShouldBe("xxx");
    }
}
