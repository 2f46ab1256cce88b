using Divvy.Ownership.Layout;
using Divvy.Rpc.Client;

namespace Divvy.Server;

/// <summary>Measures the members of a server's store for <c>divvy doctor</c>.</summary>
internal static class MemberReadings
{
    private const int MaxMetricsBytes = 4 << 20;

    public static MemberReport Of(OwnStore own, ShardServerOptions settings)
    {
        var hasDisk = (settings.NodeStore?.DataDirectory ?? settings.Store.DataDirectory) is not null;
        return new MemberReport(
            $"{own.Store.MemberId:x}",
            own.Store.EstimatedBytes,
            settings.NodeStore?.QuotaBytes ?? settings.Store.QuotaBytes,
            hasDisk ? SyncCounts.Of(own.Store.Metrics.Wal.GetRecentSyncs()) : null)
        {
            ValueLimitBytes = own.ValueLimit,
            SecondsSinceBackup = (long?)own.Store.BackupAge?.TotalSeconds,
        };
    }

    /// <exception cref="HttpRequestException">The page cannot be fetched.</exception>
    public static async Task<string> FetchMetricsAsync(
        string endpoint, ServerCredentials? credentials, CancellationToken cancellationToken)
    {
        try
        {
            using var http = new HttpClient(new CredentialHandler(
                credentials ?? new(), static () => new() { AllowAutoRedirect = false, UseProxy = false }));
            http.MaxResponseContentBufferSize = MaxMetricsBytes;
            return await http.GetStringAsync(new Uri(new Uri(endpoint), "/metrics"), cancellationToken);
        }
        catch (InvalidOperationException failure)
        {
            // The certificate files are being replaced.
            throw new HttpRequestException(failure.Message, failure);
        }
    }
}
