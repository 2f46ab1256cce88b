using Divvy.Client.Hosting.Session;
using Divvy.Rpc;

namespace Divvy.Client.Tests.Hosting;

public sealed class RefusalCountTests
{
    [Fact]
    public void Note_SameKindAgainAndAgain_IsSaidOnceAndThenCounted()
    {
        var refusals = new RefusalCount();
        Enumerable.Range(0, 150).Select(_ => refusals.Note(RpcStatusCode.AlreadyExists)).OfType<int>().ShouldBe([1, 10, 100]);
        refusals.Note(RpcStatusCode.Unavailable).ShouldBe(1, "another kind is news");
        refusals.Clear();
        refusals.Note(RpcStatusCode.Unavailable).ShouldBe(1, "it had ended");
    }
}
