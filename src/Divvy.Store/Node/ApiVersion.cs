namespace Divvy.Store.Node;

/// <summary>The versions of etcd that clients are told. They read them as numbers between dots, so only the metrics
/// add that it is not that etcd.</summary>
internal static class ApiVersion
{
    /// <summary>The etcd whose behavior the store follows.</summary>
    public const string Current = "3.6.0";

    /// <summary>What earlier releases report. See <see cref="ClusterVersion"/>.</summary>
    public const string Earlier = "3.4.23";

    /// <summary>Such as <c>3.4</c>.</summary>
    public static string MinorOf(string version) => version[..version.LastIndexOf('.')];
}
