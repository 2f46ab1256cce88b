using System.Net;
using Divvy.Exploration.Theater;
using Divvy.Testing;

namespace Divvy.Exploration.Tests;

/// <summary>Accepts <c>PUT /debits/MEMBER/KEY</c>, and confirms each new debit with a webhook.</summary>
internal sealed class FakeBank(ScenarioRun run, Outside outside, string endpoint) : HttpMessageHandler
{
    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var path = request.RequestUri!.AbsolutePath.Split('/');
        if (outside.Payments.TryAdd(Guid.Parse(path[3]), 100))
            run.QueueCallback(client => client.PostAsync($"/webhooks/{endpoint}/{path[2]}/{path[3]}", null));
        return Task.FromResult(new HttpResponseMessage(HttpStatusCode.Accepted));
    }
}
