using System.Net;
using Divvy.Client.Calls;
using Divvy.Client.Http;
using Divvy.Client.Routing;
using Divvy.Core.Identity;
using Divvy.Core.Routing;

namespace Divvy.Client.Tests.Routing;

public sealed class RetryPolicyTests
{
    /// <summary>The retries are those of a plain request, an idempotent one, and both with a body that is gone.</summary>
    [Theory]
    [InlineData("NotSent", false, "yyyy", "connection")]
    [InlineData("Misdirected", false, "yy--", "misdirected")]
    [InlineData("NotExecuted", false, "yy--", "unavailable")]
    [InlineData("Interrupted", true, "-y--", "unavailable")]
    [InlineData("Broken", true, "-y--", "connection")]
    [InlineData("Abandoned", true, "-y--", "abandoned")]
    [InlineData("Unanswered", true, "----", null)]
    [InlineData("Completed", true, "----", null)]
    public void Outcome_EveryKindOfRequest_IsRetriedOnlyWhereSafe(string name, bool mayHaveRun, string retries, string? reason)
    {
        var outcome = Enum.Parse<AttemptOutcome>(name);
        (bool IsIdempotent, bool CanResend)[] requests = [(false, true), (true, true), (false, false), (true, false)];
        string.Concat(requests.Select(one => RetryPolicy.MayRetry(outcome, one.IsIdempotent, one.CanResend) ? 'y' : '-')).ShouldBe(retries);
        RetryPolicy.MayHaveRun(outcome).ShouldBe(mayHaveRun);
        if (reason is not null)
            RetryPolicy.ReasonOf(outcome).ShouldBe(reason);
    }

    [Theory]
    [InlineData(200, null, "Completed")]
    [InlineData(421, null, "Misdirected")]
    [InlineData(503, null, "Completed")]
    [InlineData(503, "1", "NotExecuted")]
    [InlineData(503, "0", "Interrupted")]
    [InlineData(500, "1", "Completed")]
    public void OutcomeOf_Response_TellsAHostFromTheApplication(int status, string? notExecuted, string expected)
    {
        using var response = new HttpResponseMessage((HttpStatusCode)status);
        if (notExecuted is not null)
            response.Headers.Add(ShardHeaders.NotExecuted, notExecuted);
        HttpAttempt.OutcomeOf(response).ToString().ShouldBe(expected);
    }

    [Theory]
    [InlineData(6, "http://b", true)]
    [InlineData(6, null, false)]
    [InlineData(5, "http://b", false)]
    [InlineData(0, "http://b", false)]
    public void NewerRoute_Rejection_CountsWithAnAddressAndAHigherRevision(long revision, string? address, bool counts)
    {
        var known = new RouteEntry(new ShardId("s1"), default, new(2), new(5), null, "http://a");
        var named = known with
        {
            Revision = new(revision),
            Generation = new(3),
            Owner = new SessionRef(new InstanceId("b"), SessionId.None),
            Address = address,
        };
        RetryPolicy.NewerRoute(known, revision, 3, "b", address).ShouldBe(counts ? named : null);
    }

    [Theory]
    [InlineData(4, false)]
    [InlineData(5, true)]
    public void DelaysNewRoute_OnlyAfterManyAttempts(int attempts, bool expected) =>
        RetryPolicy.DelaysNewRoute(attempts).ShouldBe(expected);

    [Fact]
    public void FormerNames_MarkAsIdempotent()
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "http://shards/");
        HttpAttempt.IsIdempotent(request).ShouldBeFalse();
        HttpAttempt.IsIdempotent(request.MarkRetryable()).ShouldBeTrue();
        CallContract<FormerCall>.IsIdempotent.ShouldBeTrue();
        new ShardCallAttribute { IsIdempotent = true }.IsRepeatable.ShouldBeTrue();
    }

    [ShardCall(IsRepeatable = true)]
    private sealed record FormerCall;
}
