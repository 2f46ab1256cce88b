namespace Divvy.Client.Storage;

/// <summary>Lets a test inject a fault before or after a commit. Thread-safe.</summary>
internal interface ICommitInterceptor
{
    /// <summary>Returns the result of <paramref name="commit"/>, which sends the batch to the engine.</summary>
    Task<bool> CommitAsync(ShardClaim claim, WriteBatch batch, Func<ValueTask<bool>> commit, CancellationToken closed);
}
