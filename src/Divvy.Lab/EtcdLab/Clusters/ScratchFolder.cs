namespace Divvy.Lab.EtcdLab.Clusters;

/// <summary>Where data and logs of the lab's processes are while they run.</summary>
internal sealed class ScratchFolder : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("divvy-etcd-lab-").FullName;

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
