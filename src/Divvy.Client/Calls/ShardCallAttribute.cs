namespace Divvy.Client.Calls;

/// <summary>Sets the call name and retry behavior of a request type. By default, the call is named after the type, and
/// is not retried if it may have run.</summary>
/// <param name="name">The call name. Default: the type name without its namespace.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct | AttributeTargets.Interface, Inherited = false)]
public sealed class ShardCallAttribute(string? name = null) : Attribute
{
    public string? Name => name;

    /// <summary>Whether the call is idempotent. An idempotent call is retried if its connection fails.</summary>
    public bool IsIdempotent { get; set; }

    /// <summary>The former name of <see cref="IsIdempotent"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public bool IsRepeatable { get => IsIdempotent; set => IsIdempotent = value; }
}
