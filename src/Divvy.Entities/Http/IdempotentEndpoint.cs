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

/// <summary>Lets an endpoint that writes to a <see cref="ShardStore"/> take effect once for an idempotency key (E5).
/// Thread-safe.</summary>
/// <remarks>Each write of the request also stores a receipt without a response, and the response is added before it is
/// sent. So a repeat runs the endpoint again only if nothing was written.</remarks>
internal sealed class IdempotentEndpoint(RequestDelegate endpoint)
{
    /// <summary>For the headers and the framing of a response.</summary>
    private const int ResponseOverhead = 8192;

    private static readonly string[] keptHeaders = [HeaderNames.ContentType, HeaderNames.Location, HeaderNames.ETag];

    private readonly ConcurrentDictionary<StateKey, Task> running = [];

    public async Task InvokeAsync(HttpContext context)
    {
        if (RequestKey.Current is not { Key: { } key } request
            || context.RequestServices.GetKeyedService<ShardStore>(request.Namespace) is not { } store)
        {
            throw new InvalidOperationException(
                $"{context.GetEndpoint()} has WithIdempotencyKey, so it needs RequireShard and a ShardStore.");
        }

        if (!IdempotentRequest.HasKey(context))
        {
            await endpoint(context).ConfigureAwait(false);
            return;
        }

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
                ? RunAsync(context, store, name, hash, request.Namespace)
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

    private async Task RunAsync(HttpContext context, ShardStore store, StateKey name, ByteString hash, string space)
    {
        var (services, response) = (context.RequestServices, context.Response);
        var shards = services.GetRequiredKeyedService<OpenShards>(space);
        var life = services.GetRequiredService<IOptionsMonitor<EntityOptions>>().Get(space).IdempotencyRetention;
        var expiresMs = (shards.Time.GetUtcNow() + life).ToUnixTimeMilliseconds();
        var (receipt, isRunning, hasWritten) = (new StoredResponse { RequestHash = hash }, true, false);
        ShardStore.AfterChanges(transaction =>
        {
            if (!isRunning)
                return;
            transaction.Store(name, new(receipt.ToByteArray(), expiresMs));
            hasWritten = true;
        });
        using var body = new MemoryStream();
        (var wire, response.Body) = (response.Body, body);
        try
        {
            await endpoint(context).ConfigureAwait(false);
            await response.BodyWriter.FlushAsync(context.RequestAborted).ConfigureAwait(false);
        }
        finally
        {
            (response.Body, isRunning) = (wire, false);
        }

        var bytes = body.GetBuffer().AsMemory(0, (int)body.Length);
        if (hasWritten || response.StatusCode < StatusCodes.Status400BadRequest)
        {
            if (bytes.Length + ResponseOverhead <= shards.Options.MaxValueBytes)
                (receipt.Status, receipt.Body) = (response.StatusCode, ByteString.CopyFrom(bytes.Span));
            foreach (var header in keptHeaders.Where(response.Headers.ContainsKey))
                receipt.Headers[header] = response.Headers[header];
            await store.TransactAsync(name.Key, transaction =>
            {
                transaction.Store(name, new(receipt.ToByteArray(), expiresMs));
                return true;
            }).ConfigureAwait(false);
        }

        if (!bytes.IsEmpty)
            await wire.WriteAsync(bytes, context.RequestAborted).ConfigureAwait(false);
    }
}
