using System.Diagnostics;
using System.Reflection;
using System.Runtime.InteropServices;
using Confluent.Kafka;

namespace KafkaTotals;

/// <summary>The mock cluster of librdkafka, on loopback. It keeps 5 MiB of each partition, in memory. It has no
/// compaction, and does not hide aborted transactions.</summary>
public sealed class MockCluster : IDisposable
{
    private const string Library = "librdkafka";

    private readonly IAdminClient owner = new AdminClientBuilder([new("test.mock.num.brokers", "3")]).Build();
    private readonly nint cluster;

    static MockCluster() => NativeLibrary.SetDllImportResolver(typeof(MockCluster).Assembly, FindLoaded);

    public MockCluster()
    {
        // The .NET client has no methods for the mock cluster, and hides its native handle.
        var native = typeof(Handle).GetProperty("LibrdkafkaHandle", BindingFlags.Instance | BindingFlags.NonPublic)!;
        cluster = GetCluster((SafeHandle)native.GetValue(owner.Handle)!);
        // It starts without a controller, which describing a topic needs.
        Check(SetController(cluster, brokerId: 1));
        // It creates a topic when it is asked for one.
        var metadata = owner.GetMetadata("orders", TimeSpan.FromSeconds(30));
        Brokers = string.Join(',', metadata.Brokers.Select(broker => $"{broker.Host}:{broker.Port}"));
    }

    public string Brokers { get; }

    private static byte[] Topic => [.. "orders\0"u8];

    /// <summary>Deletes the topic of orders, and creates it again with another ID.</summary>
    public void Recreate()
    {
        Check(DeleteTopic(cluster, Topic));
        Check(CreateTopic(cluster, Topic, partitions: 4, replicas: 1));
    }

    /// <summary>Removes orders, as retention does.</summary>
    public void Expire(int partition, long before) => Check(DeleteRecords(cluster, Topic, partition, before));

    public void Dispose() => owner.Dispose();

    private static void Check(int error)
    {
        if (error != 0)
            throw new KafkaException((ErrorCode)error);
    }

    /// <summary>The client chooses among several builds of the library.</summary>
    private static nint FindLoaded(string name, Assembly assembly, DllImportSearchPath? path)
    {
        using var process = Process.GetCurrentProcess();
        var loaded = process.Modules.Cast<ProcessModule>().FirstOrDefault(one => one.ModuleName.Contains(name));
        return loaded is null ? 0 : NativeLibrary.Load(loaded.FileName);
    }

    [DllImport(Library, EntryPoint = "rd_kafka_handle_mock_cluster")]
    private static extern nint GetCluster(SafeHandle client);

    [DllImport(Library, EntryPoint = "rd_kafka_mock_set_controller_id")]
    private static extern int SetController(nint cluster, int brokerId);

    [DllImport(Library, EntryPoint = "rd_kafka_mock_topic_create")]
    private static extern int CreateTopic(nint cluster, byte[] topic, int partitions, int replicas);

    [DllImport(Library, EntryPoint = "rd_kafka_mock_topic_delete")]
    private static extern int DeleteTopic(nint cluster, byte[] topic);

    [DllImport(Library, EntryPoint = "rd_kafka_mock_partition_delete_records")]
    private static extern int DeleteRecords(nint cluster, byte[] topic, int partition, long before);
}
