using System.Buffers;
using System.IO.Pipelines;
using Divvy.Rpc.Server;
using Divvy.Rpc.Tests.Messages;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Divvy.Rpc.Tests.Server;

/// <summary>Requests whose stream breaks a moment before their token is cancelled.</summary>
public sealed class BrokenBodyTests
{
    [Theory]
    [InlineData(typeof(TaskCanceledException))]
    [InlineData(typeof(IOException))]
    public async Task Read_OfABrokenStream_IsTheClientsCancel(Type thrown)
    {
        var service = new EchoService();
        var handler = new RpcHandler<Ping, Pong>(
            EchoMethods.ClientStream, async (requests, _, _) => await requests.ReadAsync());
        var http = new DefaultHttpContext();
        http.Features.Set<IHttpRequestLifetimeFeature>(new HttpRequestLifetimeFeature());
        http.Features.Set<IRequestBodyPipeFeature>(new BrokenBody((Exception)Activator.CreateInstance(thrown)!));

        await new RpcEndpoint<Ping, Pong>(service.Services, handler, 1000, default).InvokeAsync(http.Features, null);

        service.Ended.ShouldBe([(EchoMethods.ClientStream.Path, RpcStatusCode.Cancelled)]);
        service.Failures.ShouldBeEmpty();
    }

    /// <summary>Kestrel also throws when bytes that have been read are given back.</summary>
    [Theory]
    [InlineData(typeof(TaskCanceledException), true, 0)]
    [InlineData(typeof(TaskCanceledException), false, 9)]
    [InlineData(typeof(IOException), true, 0)]
    [InlineData(typeof(IOException), true, 9)]
    [InlineData(typeof(IOException), false, 0)]
    [InlineData(typeof(IOException), false, 9)]
    public async Task Read_OfAStreamThatBreaksAfterItsBytes_IsTheClientsCancel(Type thrown, bool isUnary, byte missing)
    {
        var service = new EchoService();
        var path = isUnary ? EchoMethods.Unary.Path : EchoMethods.ClientStream.Path;
        var handler = (RpcHandler<Ping, Pong>)service.Services.Handlers[path];
        var body = new BodyThatBreaksAfter([0, 0, 0, 0, missing], (Exception)Activator.CreateInstance(thrown)!);
        var http = new DefaultHttpContext();
        http.Features.Set<IHttpRequestLifetimeFeature>(new HttpRequestLifetimeFeature());
        http.Features.Set<IRequestBodyPipeFeature>(body);

        await new RpcEndpoint<Ping, Pong>(service.Services, handler, 1000, default).InvokeAsync(http.Features, null);

        service.Ended.ShouldBe([(path, RpcStatusCode.Cancelled)]);
        service.Failures.ShouldBeEmpty();
    }

    private sealed class BodyThatBreaksAfter(byte[] bytes, Exception thrown) : PipeReader, IRequestBodyPipeFeature
    {
        private readonly ReadResult read = new(new ReadOnlySequence<byte>(bytes), isCanceled: false, isCompleted: false);

        public PipeReader Reader => this;

        public override bool TryRead(out ReadResult result)
        {
            result = read;
            return true;
        }

        public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) => new(read);

        public override void AdvanceTo(SequencePosition consumed) => throw thrown;

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => throw thrown;

        public override void CancelPendingRead() => throw thrown;

        public override void Complete(Exception? exception = null) => throw thrown;
    }

    private sealed class BrokenBody(Exception thrown) : PipeReader, IRequestBodyPipeFeature
    {
        public PipeReader Reader => this;

        public override bool TryRead(out ReadResult result) => throw thrown;

        public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) => throw thrown;

        public override void AdvanceTo(SequencePosition consumed) => throw new InvalidOperationException();

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) =>
            throw new InvalidOperationException();

        public override void CancelPendingRead() => throw new InvalidOperationException();

        public override void Complete(Exception? exception = null)
        {
        }
    }
}
