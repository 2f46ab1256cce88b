using Microsoft.AspNetCore.Http;

namespace Divvy.Client.AspNetCore;

/// <summary>Extension methods that get the shard of a request.</summary>
public static class ShardHttpContextExtensions
{
    /// <summary>Gets the shard that this request runs in.</summary>
    /// <exception cref="InvalidOperationException">The request specified no shard or key, or <c>app.UseShardHost()</c>
    /// comes later in the pipeline.</exception>
    public static IShardFeature GetShard(this HttpContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        return context.Features.Get<IShardFeature>() ?? throw new InvalidOperationException(
            $"{context.Request.Method} {context.Request.Path} runs in no shard: it specifies no shard or key, or"
                + " app.UseShardHost() comes later in the pipeline");
    }
}
