using Xunit;

namespace Divvy.TestKit.Etcd;

/// <summary>A fact that needs a real etcd; skipped, with a reason that cannot be overlooked, where there is none.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class EtcdFactAttribute : FactAttribute
{
    public EtcdFactAttribute() => Skip = EtcdBinary.SkipReason;

    /// <summary>The store is documented to follow etcd 3.4 here, and later versions differ.</summary>
    public bool NeedsVersion34
    {
        get => false;
        set => Skip ??= value && !EtcdBinary.IsVersion34 ? "this comparison needs etcd 3.4" : null;
    }
}
