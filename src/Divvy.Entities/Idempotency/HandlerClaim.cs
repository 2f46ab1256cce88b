using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Microsoft.AspNetCore.Http;

namespace Divvy.Entities;

/// <summary>Decides whether the handler of a request with an idempotency key runs, and records how it has ended (E12
/// and E13 in docs/design/entities.md).</summary>
/// <param name="context">The request.</param>
/// <param name="homes">The requests that run in this process.</param>
/// <param name="home">The namespace of its record.</param>
/// <param name="receipt">Null: it cannot write to a store.</param>
/// <param name="search">Finds its record.</param>
internal sealed class HandlerClaim(
    HttpContext context, RecordHomes homes, EntityTransport home, StoreReceipt? receipt, RecordSearch search)
    : IDisposable
{
    private readonly List<string> runningAs = [];

    /// <summary>Not null: the handler runs.</summary>
    public RequestAttempt? Attempt { get; private set; }

    /// <summary>Not null: the handler does not run, and this is the response.</summary>
    public RepeatResponse? Repeat { get; private set; }

    private string? EndpointName => context.GetEndpoint()?.DisplayName;

    /// <summary>Sets <see cref="Attempt"/> or <see cref="Repeat"/>. While an earlier request with the key is running,
    /// it waits for up to <see cref="EntityOptions.CallTimeout"/>.</summary>
    /// <param name="clientLeft">Ends that wait.</param>
    /// <exception cref="EntityException">The record could not be stored.</exception>
    public async Task BeginAsync(CancellationToken clientLeft)
    {
        try
        {
            var start = home.Time.GetTimestamp();
            await TryBeginAsync().ConfigureAwait(false);
            if (ReferenceEquals(Repeat, RepeatResponse.InProgress))
                await WaitForEarlierAsync(start, clientLeft).ConfigureAwait(false);
        }
        catch
        {
            RequestTelemetry.Count(home.Namespace, "rejected");
            await GiveUpAsync().ConfigureAwait(false);
            throw;
        }

        if (Repeat?.Difference is { } difference)
            RequestTelemetry.LogUnclear(homes.Log, EndpointName, difference);
        if (ReferenceEquals(Repeat, RepeatResponse.OtherUser))
            RequestTelemetry.LogOtherUser(homes.Log, EndpointName);
    }

    /// <summary>The endpoint has produced a response. It is stored unless a repeat should run the handler again.
    /// </summary>
    /// <param name="response">Gets the response; null: it is too large.</param>
    /// <exception cref="EntityException">The response must not be sent, because the outcome is unknown.</exception>
    public async Task CompleteAsync(Func<StoredResponse?> response)
    {
        var attempt = Attempt!;
        await ThrowIfIncompleteAsync(attempt).ConfigureAwait(false);
        var status = context.Response.StatusCode;
        // A rejection that has changed nothing is not stored, so that the client can fix its cause and retry with the
        // same key. After a status that invites a retry, the repeat must be able to finish the remaining calls, and
        // after a wait in vain it must wait again. But writes to the store have no journal, so a handler that has made
        // one must never run again.
        var isFinal = status < StatusCodes.Status400BadRequest || (attempt.HasEffects && !InvitesRetry(status));
        var isWaiting = attempt.Waits is { IsAnyOpen: true };
        if ((isFinal && !isWaiting) || await HasWrittenAsync().ConfigureAwait(false))
        {
            if (status == StatusCodes.Status202Accepted && (isWaiting || attempt.Waits is { IsSettled: true }))
                RequestTelemetry.LogFinalWait(homes.Log, EndpointName);
            RequestTelemetry.Count(home.Namespace, "completed");
            await TryAsync(() => StoreAsync(attempt, response())).ConfigureAwait(false);
            return;
        }

        // The client has been told what its calls have returned.
        if (isFinal)
            attempt.KeepUnchanged();
        RequestTelemetry.Count(home.Namespace, isFinal ? "completed" : "failed");
        await TryAsync(attempt.ReleaseAsync).ConfigureAwait(false);
    }

    /// <summary>The endpoint has thrown an exception. A repeat continues the request.</summary>
    /// <exception cref="EntityException">That exception would tell the client that nothing has happened.</exception>
    public async Task FailAsync(Exception failure)
    {
        var attempt = Attempt!;
        if (attempt.NoteFailure(failure))
            RequestTelemetry.LogReplayedFailure(homes.Log, EndpointName, LogText.Escape(failure.SafeMessage()));
        await ThrowIfIncompleteAsync(attempt).ConfigureAwait(false);
        await TryAsync(attempt.ReleaseAsync).ConfigureAwait(false);
        RequestTelemetry.Count(home.Namespace, "failed");
        await ThrowIfPartlyDoneAsync(attempt, failure).ConfigureAwait(false);
    }

    public void Dispose()
    {
        Attempt?.Dispose();
        StopRunning();
    }

    private static bool InvitesRetry(int status) => status
        is StatusCodes.Status408RequestTimeout or StatusCodes.Status429TooManyRequests
        or >= StatusCodes.Status500InternalServerError;

    private async Task TryBeginAsync()
    {
        Repeat = await ClaimRecordAsync().ConfigureAwait(false);
        await home.GreetOwnersAsync().ConfigureAwait(false);
        Repeat ??= await FindLocalAttemptAsync().ConfigureAwait(false);
        if (Repeat is not null)
            await GiveUpAsync().ConfigureAwait(false);
    }

    /// <summary>A client's retry policy gives up at 409, and would report a failure of what then succeeds.</summary>
    private async Task WaitForEarlierAsync(long start, CancellationToken clientLeft)
    {
        using var scope = new WaitScope(home, clientLeft);
        for (var tries = 1; home.Time.GetElapsedTime(start) < home.Options.CallTimeout; tries++)
        {
            StopRunning();
            await home.PauseAsync(tries, scope.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (scope.Token.IsCancellationRequested)
            {
                Repeat = RepeatResponse.Stopping;
                return;
            }

            Repeat = null;
            await TryBeginAsync().ConfigureAwait(false);
            if (!ReferenceEquals(Repeat, RepeatResponse.InProgress))
                return;
        }
    }

    private void StopRunning()
    {
        runningAs.ForEach(name => homes.Running.TryRemove(name, out _));
        runningAs.Clear();
    }

    private async Task<RepeatResponse?> ClaimRecordAsync()
    {
        if (await search.BeginAsync().ConfigureAwait(false) is not { Record: var record } begun)
            return await ClaimWithoutRecordAsync().ConfigureAwait(false);
        var client = search.Client;
        if (search.CompareOrigin(record.User, record.Address) is { } otherOrigin)
        {
            if (record.Attempt == client.Attempt)
                await TryAsync(() => client.UpdateAsync(new() { Release = true })).ConfigureAwait(false);
            return otherOrigin;
        }

        // The fingerprint is compared first, so that another request never gets this one's response.
        if (search.Compare(record.Fingerprint) is { } rejection)
            return rejection;
        if (record.Response is not null)
            return RepeatResponse.Replay(await client.ReadResponseAsync(record).ConfigureAwait(false));
        // The owner has left the record with an attempt whose lease has not expired.
        if (record.Attempt != client.Attempt)
            return RepeatResponse.InProgress;
        Attempt = await RequestAttempt.ResumeAsync(home, search.Name, client, begun).ConfigureAwait(false);
        return null;
    }

    private async Task<RepeatResponse?> ClaimWithoutRecordAsync()
    {
        if (receipt is not null && search.Detailed is not null)
        {
            if (!TryRunAs(search.OwnName))
                return RepeatResponse.InProgress;
            if (await receipt.FindCallerAsync(search).ConfigureAwait(false) is { } rejection)
                return rejection;
        }

        Attempt = RequestAttempt.WithoutRecord(home, search.Name, search.Fingerprint);
        return null;
    }

    /// <summary>The record does not cover writes to the store, which all attempts make in the key's owner.</summary>
    private async Task<RepeatResponse?> FindLocalAttemptAsync()
    {
        if (!TryRunAs(search.Name))
            return RepeatResponse.InProgress;
        if (receipt is null)
            return null;
        if (await receipt.FindAsync(search, home).ConfigureAwait(false) is not { } found)
            return null;
        return search.CompareOrigin(found.User, found.Address)
            ?? search.Compare(found.RequestHash)
            ?? RepeatResponse.Replay(found);
    }

    private bool TryRunAs(RequestName name)
    {
        var isFree = homes.Running.TryAdd(name.Record, true);
        if (isFree)
            runningAs.Add(name.Record);
        return isFree;
    }

    private async Task GiveUpAsync()
    {
        using var attempt = Attempt;
        Attempt = null;
        if (attempt is not null)
            await TryAsync(attempt.ReleaseAsync).ConfigureAwait(false);
    }

    private async Task StoreAsync(RequestAttempt attempt, StoredResponse? response)
    {
        var needsReceipt = attempt.NeedsReceipts;
        if (needsReceipt && receipt is not null)
            await receipt.KeepAsync(response, home.Options.IdempotencyRetention).ConfigureAwait(false);
        if (search.HasDetailedRecord)
            response?.Abbreviate();
        await attempt.CompleteAsync(response).ConfigureAwait(false);
        // The receipt is deleted last. Until the record has the response, only the receipt stops a repeat from writing
        // to the store again.
        if (!needsReceipt && receipt is not null)
            await receipt.DeleteAsync().ConfigureAwait(false);
    }

    private async Task ThrowIfIncompleteAsync(RequestAttempt attempt)
    {
        try
        {
            attempt.ThrowIfIncomplete();
        }
        catch (EntityException cause)
        {
            await TryAsync(attempt.ReleaseAsync).ConfigureAwait(false);
            RequestTelemetry.Count(home.Namespace, cause.MayHaveRun ? "unknown" : "failed");
            if (cause.MayHaveRun)
                RequestTelemetry.LogUnknown(homes.Log, EndpointName, cause.Message);
            await ThrowIfPartlyDoneAsync(attempt, cause).ConfigureAwait(false);
            throw;
        }
    }

    private async Task ThrowIfPartlyDoneAsync(RequestAttempt attempt, Exception failure)
    {
        if (!PartialEffects.AreHiddenBy(failure))
            return;
        if (attempt.HasEffects || await HasWrittenAsync().ConfigureAwait(false))
            throw PartialEffects.Report(failure);
    }

    private Task<bool> HasWrittenAsync() => receipt?.HasWrittenAsync() ?? Task.FromResult(false);

    /// <summary>The response is right even if it cannot be stored, because the journal protects a repeat.</summary>
    private async Task TryAsync(Func<Task> update)
    {
        try
        {
            await update().ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is EntityException or ShardStoreException)
        {
            RequestTelemetry.LogNotStored(homes.Log, EndpointName, failure.SafeMessage());
        }
    }
}
