namespace Divvy.Store.Node;

/// <summary>The version that clients are told.</summary>
internal static class ApiVersion
{
    /// <summary>The etcd whose behaviour the store follows. Clients read it as numbers between dots, so only the
    /// metrics add that it is not that etcd.</summary>
    public const string Text = "3.4.23";
}
