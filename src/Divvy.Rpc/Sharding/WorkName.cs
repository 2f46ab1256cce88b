using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Divvy.Rpc.Sharding;

internal sealed partial class WorkName
{
    /// <summary>The cause under which quarantined work is parked.</summary>
    public const string ParkedCause = "Quarantined";

    /// <summary>Do not change the name after reading this.</summary>
    public WorkId Id => field ??= new() { Group = IdOf(""), Exact = IdOf($"{Input:x}") };

    /// <summary>Whether its quarantine ends by itself. Nothing stores such work for an operator to retry.</summary>
    public bool IsTransient => Kind is RunKind.Request or RunKind.Activation;

    /// <summary>Whether its quarantine parks it at an entity.</summary>
    public bool CanBeParked => !IsTransient && EntityClass is not "";

    /// <summary>Another run with this name can have other arguments.</summary>
    public bool HasUnknownInput { get; set; }

    public string KindText => Kind.ToString().ToLowerInvariant();

    /// <summary>Such as <c>the message Catalog.Index of key 'shop'</c>.</summary>
    public string Text => $"the {KindText} {Method} of {(Kind == RunKind.Activation ? "shard" : "key")} '{Key}'";

    /// <summary>The part of an identifier that depends only on the key.</summary>
    public static ushort KeyPartOf(ulong id) => (ushort)(id >> 48);

    /// <summary>FNV-1a. It only filters, and every request pays for it while there are suspects.</summary>
    public static ushort KeyPartOf(string key)
    {
        var hash = 2166136261;
        foreach (var character in key)
            hash = unchecked((hash ^ character) * 16777619);
        return unchecked((ushort)(hash ^ (hash >> 16)));
    }

    private ulong IdOf(string input)
    {
        var text = $"{(int)Kind}/{input}/{EntityClass}/{Method.Length}/{Method}/{Key}";
        var hash = BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
        return ((ulong)KeyPartOf(Key) << 48) | (hash >> 16);
    }
}
