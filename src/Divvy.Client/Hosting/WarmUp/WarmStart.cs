using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Divvy.Client.Hosting.WarmUp;

/// <summary>What an instance does between listening and registering. Nothing that goes wrong here keeps it from
/// registering: a cold instance is better than none.</summary>
internal sealed class WarmStart(ShardHost host, IServiceProvider services, ILogger logger)
{
    private readonly ShardHostOptions options = host.Options;
    private Task? steps;

    /// <summary>Starts Divvy's own steps ahead of <see cref="RunAsync"/>. They need no server.</summary>
    public void Begin(IEnumerable<string> listening, CancellationToken cancellationToken)
    {
        if (options.WarmUpTimeout > TimeSpan.Zero)
            steps = Task.Run(() => RunStepsAsync(OwnAddress(listening), cancellationToken), CancellationToken.None);
    }

    /// <param name="listening">The server's addresses.</param>
    /// <param name="cancellationToken">Ends it quietly: the application was told to stop.</param>
    public async Task RunAsync(IEnumerable<string> listening, CancellationToken cancellationToken)
    {
        if (options.WarmUpTimeout == TimeSpan.Zero)
            return;
        using var late = new SafeTimeout(options.WarmUpTimeout, host.Time, logger);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
        var token = both.Token;
        try
        {
            // Elsewhere: the application's part may block.
            await Task.Run(() => RunAllAsync(listening, token), token).WaitAsync(token).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            if (cancellationToken.IsCancellationRequested)
                return;
            logger.StartsCold(
                failure, options.InstanceId,
                late.IsCancellationRequested ? $"WarmUpTimeout ({options.WarmUpTimeout}) expired" : "WarmUp failed");
        }
    }

    /// <summary>Not the address that others are given: that may lead elsewhere, or nowhere yet.</summary>
    public static string? OwnAddress(IEnumerable<string> listening) =>
        (from text in listening
         let bound = BindingAddress.Parse(text)
         where !bound.IsUnixPipe && !bound.IsNamedPipe
         orderby bound.Scheme != Uri.UriSchemeHttp
         let isAny = bound.Host is "0.0.0.0" or "[::]" or "*" or "+"
         select $"{bound.Scheme}://{(isAny ? "127.0.0.1" : bound.Host)}:{bound.Port}").FirstOrDefault();

    private async Task RunAllAsync(IEnumerable<string> listening, CancellationToken cancellationToken)
    {
        await (steps ?? RunStepsAsync(OwnAddress(listening), cancellationToken)).ConfigureAwait(false);
        if (options.WarmUp is { } own)
            await own(services, cancellationToken).ConfigureAwait(false);
    }

    private async Task RunStepsAsync(string? address, CancellationToken cancellationToken)
    {
        foreach (var step in options.TakesRequests && address is not null ? services.GetServices<IWarmUp>() : [])
        {
            try
            {
                await step.RunAsync(host, address!, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
            {
                // A port that wants credentials, or HTTP/2: much has been loaded all the same.
                logger.WarmUpStepEnded(failure, options.InstanceId);
            }
        }
    }
}
