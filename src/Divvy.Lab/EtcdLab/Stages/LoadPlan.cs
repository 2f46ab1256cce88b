using System.Security.Cryptography;
using Divvy.Lab.Benchmarking.Loads;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Google.Protobuf;

namespace Divvy.Lab.EtcdLab.Stages;

/// <summary>One load of a scenario.</summary>
/// <param name="Name">In the report; loads of one name are one line of its charts.</param>
/// <param name="Operation">What each client does.</param>
/// <param name="Clients">Each with one request at a time.</param>
internal sealed record LoadPlan(string Name, LoadOperation Operation, int Clients)
{
    /// <summary>Before every key that the lab writes.</summary>
    public const string Prefix = "divvy-lab/";

    /// <summary>Null: as many as there is time for.</summary>
    public long? Total { get; init; }

    /// <summary>Null: that of the <see cref="LoadScale"/>.</summary>
    public int? Rate { get; init; }

    /// <summary>Null: one for each client.</summary>
    public int? Connections { get; init; }

    /// <summary>The only member that is asked; null: all are.</summary>
    public int? Member { get; init; }

    /// <summary>Ends it; null: its total does, or else the end of a phase.</summary>
    public Task? Until { get; init; }

    public static LoadPlan Puts(int clients, int valueSize = 8, int keys = 100_000)
    {
        var (space, value) = (new KeySpace(8, keys, isSequential: true), RandomNumberGenerator.GetBytes(valueSize));
        return new("puts", new LoadOperation(EtcdMethods.Put.Path, _ => new PutMessage(space, value, Prefix)), clients);
    }

    public static LoadPlan Ranges(int clients, bool isSerializable = false)
    {
        var message = new FixedMessage(
            new RangeRequest { Key = ByteString.CopyFromUtf8(Prefix), Serializable = isSerializable }.ToByteArray());
        var operation = new LoadOperation(EtcdMethods.Range.Path, _ => message);
        return new(isSerializable ? "serializable" : "linearizable", operation, clients);
    }
}
