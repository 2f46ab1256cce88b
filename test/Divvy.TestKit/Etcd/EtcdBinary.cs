namespace Divvy.TestKit.Etcd;

/// <summary>Where the real etcd is: in the directory that <c>DIVVY_ETCD</c> names, or else on the PATH.</summary>
public static class EtcdBinary
{
    /// <summary>Path of <c>etcd</c>, or null.</summary>
    public static string? Server { get; } = Find("etcd");

    /// <summary>Path of <c>etcdctl</c>, or null.</summary>
    public static string? Control { get; } = Find("etcdctl");

    /// <summary>Why tests that need etcd are skipped, or null if they are not.</summary>
    public static string? SkipReason { get; } = Server is not null && Control is not null
        ? null
        : "NOT TESTED AGAINST A REAL ETCD: etcd and etcdctl are not on the PATH"
            + " (Debian: apt-get install etcd-server etcd-client)";

    /// <summary>Path of <c>etcdutl</c>; before 3.5 its commands were those of <c>etcdctl</c>.</summary>
    public static string? Utility { get; } = Find("etcdutl") ?? Control;

    /// <summary>Whether it is etcd 3.4, which has no <c>etcdutl</c>.</summary>
    public static bool IsVersion34 => Utility == Control;

    private static string? Find(string name) =>
        (Environment.GetEnvironmentVariable("DIVVY_ETCD") ?? $"{Environment.GetEnvironmentVariable("PATH")}{Path.PathSeparator}/usr/bin")
            .Split(Path.PathSeparator).Where(directory => directory.Length > 0)
            .Select(directory => Path.Combine(directory, name)).FirstOrDefault(File.Exists);
}
