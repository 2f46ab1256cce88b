using System.Threading.Channels;
using Divvy.TestKit;

namespace Divvy.Client.Tests.Http;

/// <summary>In place of the network: the host <c>frozen</c> never answers, any other says its name.</summary>
internal sealed class FrozenOwner : HttpMessageHandler
{
    public const string Address = "http://frozen";

    private readonly Channel<CancellationToken> attempts = Channel.CreateUnbounded<CancellationToken>();

    /// <summary>The token of the next request that it does not answer.</summary>
    public Task<CancellationToken> NextAttemptAsync() => Eventually.Get(attempts.Reader, "an attempt");

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (request.RequestUri!.Host == "frozen" && attempts.Writer.TryWrite(cancellationToken))
            await Task.Delay(Timeout.Infinite, cancellationToken);
        return new HttpResponseMessage { Content = new StringContent(request.RequestUri.Host), RequestMessage = request };
    }
}
