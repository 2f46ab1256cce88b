using System.Reflection;
using System.Text;
using Divvy.Client.Calls.Json;
using Divvy.Client.Calls.Wire;

namespace Divvy.Client.Calls;

/// <summary>What <see cref="ShardCallAttribute"/> says of a request type, read once.</summary>
internal static class CallContract<TRequest>
{
    private static readonly ShardCallAttribute? Attribute = typeof(TRequest).GetCustomAttribute<ShardCallAttribute>();

    public static readonly string Name = CallContract.Checked(Attribute?.Name ?? TypeNames.Of(typeof(TRequest)));
    public static readonly byte[] NameBytes = Encoding.UTF8.GetBytes(Name);
    public static readonly bool IsIdempotent = Attribute?.IsIdempotent ?? false;

    public static readonly ShardCallErrorAttribute[] Errors =
        [.. typeof(TRequest).GetCustomAttributes<ShardCallErrorAttribute>()];
}

/// <summary>How calls are named.</summary>
internal static class CallContract
{
    public static string Checked(string name) =>
        name.Length > 0 && Encoding.UTF8.GetByteCount(name) <= CallHead.MaxMethodBytes
            ? name
            : throw new ArgumentException($"the call name '{name}' must have 1 to {CallHead.MaxMethodBytes} bytes");
}
