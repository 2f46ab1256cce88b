using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using Divvy.Client.Http;
using Divvy.Client.Peers;
using Divvy.Core.Identity;

namespace Divvy.Client.Hosting.StateTransfer;

/// <summary>Sends a shard's state to its next owner.</summary>
internal sealed class HandOverSender(
    ShardHostOptions options, HttpMessageInvoker peers, PeerVerifier verifier, TimeProvider time)
{
    /// <summary>Null: the next owner has it. Otherwise why not; the move goes on without it.</summary>
    public async ValueTask<string?> SendAsync(
        ShardId shard, Revision yielding, SessionRef next, string address, HandOver handOver, string suffix = "")
    {
        if (handOver.State.Length > options.MaxHandOverBytes)
            return $"it has {handOver.State.Length} bytes and MaxHandOverBytes is {options.MaxHandOverBytes}";
        try
        {
            using var late = new SafeTimeout(options.HandOverTimeout, time);
            var target = HandOverPath.For(address, options.Namespace, shard, suffix);
            using var response = await SendAsync(() => Request(target, yielding, next, handOver), late.Token)
                .ConfigureAwait(false);
            return response.StatusCode == HttpStatusCode.NoContent
                ? null
                : $"it returned {(int)response.StatusCode} {response.ReasonPhrase}";
        }
        catch (Exception failure) when (failure is HttpRequestException or UriFormatException)
        {
            return failure.SafeMessage();
        }
        catch (OperationCanceledException)
        {
            return $"no response within {options.HandOverTimeout.TotalSeconds:0.#} s";
        }
    }

    /// <summary>A gRPC service without TLS has a port that speaks HTTP/2 and nothing else. It refuses HTTP/1.1 with a
    /// 400 that is no host's, or closes the connection while a large state is on its way.</summary>
    private async Task<HttpResponseMessage> SendAsync(
        Func<HttpRequestMessage> make, CancellationToken cancellationToken)
    {
        using var request = make();
        try
        {
            var response = await peers.SendAsync(request, cancellationToken).ConfigureAwait(false);
            if (response.StatusCode != HttpStatusCode.BadRequest || response.Headers.Contains(ShardHeaders.Instance))
                return response;
            response.Dispose();
        }
        catch (HttpRequestException failure)
            when (!HttpAttempt.WasNotSent(failure) && request.RequestUri!.Scheme == Uri.UriSchemeHttp)
        {
            // Sending it twice does no harm.
        }
        using var second = make();
        second.Version = HttpVersion.Version20;
        second.VersionPolicy = HttpVersionPolicy.RequestVersionExact;
        return await peers.SendAsync(second, cancellationToken).ConfigureAwait(false);
    }

    private HttpRequestMessage Request(Uri target, Revision yielding, SessionRef next, HandOver handOver)
    {
        var content = new ReadOnlyMemoryContent(handOver.State);
        content.Headers.ContentType = new MediaTypeHeaderValue("application/octet-stream");
        var request = new HttpRequestMessage(HttpMethod.Post, target) { Content = content };
        request.Headers.Add(ShardHeaders.Revision, yielding.Value.ToString(CultureInfo.InvariantCulture));
        request.Headers.Add(ShardHeaders.Session, next.Session.ToString());
        verifier.Credential.AddTo(request, PeerPurpose.Connect);
        return request;
    }
}
