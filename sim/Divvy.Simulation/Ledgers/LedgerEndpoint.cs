using System.Globalization;
using System.Security.Claims;
using System.Text;
using Divvy.Entities.Http;
using Divvy.Simulation.Nodes;
using Microsoft.AspNetCore.Http;

namespace Divvy.Simulation.Ledgers;

/// <summary>A node's endpoint with idempotency keys, and its clients. Any node repeats any request, at any time.</summary>
internal sealed class LedgerEndpoint(NodeRun run, LedgerProcess process, LedgerBook book)
{
    private const int RepeatedRequests = 6;

    private RequestDelegate Endpoint => field ??= new IdempotentEndpoint().Wrap(HandleAsync);

    public async Task RequestAsync()
    {
        if (book.Requests.Count == 0 || run.Random.Chance(0.2))
        {
            var key = book.NextOperation();
            var ledger = run.Random.Pick(LedgerBook.Keys);
            book.Requests.Add(new("ann", key, ledger, book.NextOperation()));
            book.Requests.Add(new("bob", key, ledger, book.NextOperation()));
        }

        var request = run.Random.Pick([.. book.Requests.TakeLast(RepeatedRequests)]);
        using var body = new MemoryStream();
        var context = ContextOf(request, body);
        await Endpoint(context);
        if (context.Response.StatusCode == StatusCodes.Status200OK)
            book.Responded(request, Encoding.UTF8.GetString(body.ToArray()));
        else if (context.Response.StatusCode != StatusCodes.Status409Conflict)
            run.Report.Violated("requests", $"request {request.Operation} has got status {context.Response.StatusCode}");
    }

    private DefaultHttpContext ContextOf(LedgerRequest request, Stream body)
    {
        var context = new DefaultHttpContext { RequestServices = process.Services };
        context.User = new(new ClaimsIdentity([new("client_id", request.User)], "key"));
        context.Request.Method = HttpMethods.Post;
        context.Request.Path = $"/{request.Ledger}";
        context.Request.Headers[IdempotentEndpoint.Header] = request.IdempotencyKey.ToString(CultureInfo.InvariantCulture);
        context.Response.Body = body;
        context.Features.Set(request);
        return context;
    }

    private async Task HandleAsync(HttpContext context)
    {
        var request = context.Features.Get<LedgerRequest>()!;
        var ledger = process.Client.Get<Ledger>(request.Ledger);
        var note = $"{request.User} {await ledger.CountNotesAsync()} {process.Client.NewId()}";
        await ledger.NoteAsync(request.Operation, note);
        await process.DelayAsync(run.Random.Pick([0, 0, 20, 3000]));
        if (process.IsFlaky(0.2))
            throw new InvalidDataException("It fails after its call.");
        await context.Response.Body.WriteAsync(Encoding.UTF8.GetBytes(note));
    }
}
