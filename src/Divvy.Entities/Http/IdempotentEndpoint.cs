using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Divvy.Client.Hosting;
using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Microsoft.Net.Http.Headers;

namespace Divvy.Entities.Http;

/// <summary>Lets an endpoint take effect once for an idempotency key (E5). Thread-safe.</summary>
/// <remarks>Entities keep the receipts of its calls. If it runs in a shard, each write to the store also stores a
/// receipt without a response, and the response is added before it is sent. So a repeat runs the endpoint again only if
/// nothing was written.</remarks>
internal sealed class IdempotentEndpoint(RequestDelegate endpoint)
{
    /// <summary>For the headers and the framing of a response.</summary>
    private const int ResponseOverhead = 8192;

    private static readonly string[] keptHeaders = [HeaderNames.ContentType, HeaderNames.Location, HeaderNames.ETag];

    private readonly ConcurrentDictionary<StateKey, Task> running = [];

    public Task InvokeAsync(HttpContext context)
    {
        if (!IdempotentRequest.HasKey(context))
            return endpoint(context);
        return RequestKey.Current is { Key: { } key } request
            && context.RequestServices.GetKeyedService<ShardStore>(request.Namespace) is { } store
            ? RunOnceAsync(context, store, request, key)
            : IdempotentRequest.RunAsync(context, endpoint);
    }

    private async Task RunOnceAsync(HttpContext context, ShardStore store, RequestKey request, string key)
    {
        var digest = ValueNames.Digest(IdempotentRequest.KeyOf(context));
        var name = new StateKey(key, ValueNames.Of(type: "", ValueNames.Once, digest));
        var hash = await HashAsync(context).ConfigureAwait(false);
        var own = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        while (running.GetOrAdd(name, own.Task) is var first && first != own.Task)
            await first.WaitAsync(context.RequestAborted).ConfigureAwait(false);
        try
        {
            // A transaction, because it waits for the writes in flight.
            var stored = await store.TransactAsync(key, transaction => transaction.Find(name)).ConfigureAwait(false);
            await (stored is null
                ? RunAsync(context, store, name, hash, request)
                : ReplayAsync(context, StoredResponse.Parser.ParseFrom(stored.Bytes), hash)).ConfigureAwait(false);
        }
        finally
        {
            running.TryRemove(name, out _);
            own.SetResult();
        }
    }

    private static async Task<ByteString> HashAsync(HttpContext context)
    {
        var request = context.Request;
        request.EnableBuffering();
        var body = await SHA256.HashDataAsync(request.Body, context.RequestAborted).ConfigureAwait(false);
        request.Body.Position = 0;
        var line = Encoding.UTF8.GetBytes($"{request.Method} {request.Path}{request.QueryString}");
        return ByteString.CopyFrom(ValueNames.Digest([.. body, .. line]));
    }

    private static async Task ReplayAsync(HttpContext context, StoredResponse stored, ByteString hash)
    {
        if (stored.RequestHash != hash || stored.Status == 0)
        {
            var problem = stored.RequestHash != hash
                ? Results.Problem("The idempotency key was used for another request.", null, 422, "KeyReused")
                : Results.Problem("The request has taken effect, and its response is lost.", null, 409, "ResponseLost");
            await problem.ExecuteAsync(context).ConfigureAwait(false);
            return;
        }

        context.Response.StatusCode = stored.Status;
        foreach (var (header, value) in stored.Headers)
            context.Response.Headers[header] = value;
        if (!stored.Body.IsEmpty)
            await context.Response.Body.WriteAsync(stored.Body.Memory, context.RequestAborted).ConfigureAwait(false);
    }

    private async Task RunAsync(
        HttpContext context, ShardStore store, StateKey name, ByteString hash, RequestKey request)
    {
        var (services, response, space) = (context.RequestServices, context.Response, request.Namespace);
        var shards = services.GetRequiredKeyedService<OpenShards>(space);
        var life = services.GetRequiredService<IOptionsMonitor<EntityOptions>>().Get(space).IdempotencyRetention;
        var expiresMs = (shards.Time.GetUtcNow() + life).ToUnixTimeMilliseconds();
        var (receipt, isRunning) = (new StoredResponse { RequestHash = hash }, true);
        ShardStore.AfterChanges(transaction =>
        {
            // Not in the handler of a call that the endpoint makes within this process.
            if (isRunning && RequestKey.Current == request)
                transaction.Store(name, new(receipt.ToByteArray(), expiresMs));
        });
        using var body = new MemoryStream();
        var (wire, aborted) = (response.Body, context.RequestAborted);
        // A client that has given up will repeat the request, and needs the response then.
        (response.Body, context.RequestAborted) = (body, request.OwnershipEnded);
        try
        {
            await IdempotentRequest.RunAsync(context, endpoint).ConfigureAwait(false);
            await response.BodyWriter.FlushAsync(CancellationToken.None).ConfigureAwait(false);
            request.OwnershipEnded.ThrowIfCancellationRequested();
        }
        finally
        {
            (response.Body, context.RequestAborted, isRunning) = (wire, aborted, false);
        }

        var bytes = body.GetBuffer().AsMemory(0, (int)body.Length);
        if (bytes.Length + ResponseOverhead <= shards.Options.MaxValueBytes)
            (receipt.Status, receipt.Body) = (response.StatusCode, ByteString.CopyFrom(bytes.Span));
        foreach (var header in keptHeaders.Where(response.Headers.ContainsKey))
            receipt.Headers[header] = response.Headers[header];
        await store.TransactAsync(name.Key, transaction =>
        {
            if (response.StatusCode < StatusCodes.Status400BadRequest || transaction.Contains(name))
                transaction.Store(name, new(receipt.ToByteArray(), expiresMs));
            return true;
        }, CancellationToken.None).ConfigureAwait(false);
        if (!bytes.IsEmpty)
            await wire.WriteAsync(bytes, context.RequestAborted).ConfigureAwait(false);
    }
}
