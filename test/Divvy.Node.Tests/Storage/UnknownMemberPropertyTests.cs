using System.Buffers;
using System.Text.Json;
using System.Text.Json.Nodes;
using Divvy.Client.Storage;

namespace Divvy.Node.Tests.Storage;

/// <summary>An older version edits a random tree for several turns. Each node has a serial number that the test tracks
/// beside it, and that a newer version has stored in the member "x" of the nodes that it wrote.</summary>
public sealed class UnknownMemberPropertyTests
{
    private static readonly ShardStoreOptions options = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Write_AfterRandomEdits_LeavesEachMemberWithItsOwnNode(bool staysInMemory)
    {
        for (var seed = 0; seed < 200; seed++)
            new Run(seed).Check(staysInMemory);
    }

    /// <summary>Names and counts repeat, so content does not identify a node.</summary>
    private sealed record Branch(string Name, int Count, List<Branch> List, Dictionary<string, Branch> Map);

    private sealed class Run(int seed)
    {
        private readonly Random dice = new(seed);
        private readonly Dictionary<Branch, int?> serials = new(ReferenceEqualityComparer.Instance);
        private int lastSerial;

        public void Check(bool staysInMemory)
        {
            var json = Generate(depth: 3);
            var root = Read(json);
            for (var turn = 0; turn < 4; turn++)
            {
                root = Edit(root);
                var output = new ArrayBufferWriter<byte>();
                KeptMembers.Write(this, output, root, options);
                json = JsonNode.Parse(output.WrittenSpan)!;
                Walk(root, json, (branch, stored) =>
                {
                    ((int?)stored["x"]).ShouldBe(serials[branch], $"seed {seed}, turn {turn}, {stored.GetPath()}");
                    ((int)stored["count"]!).ShouldBe(branch.Count);
                });
                if (!staysInMemory)
                    root = Read(json);
            }
        }

        private static void Walk(Branch branch, JsonNode json, Action<Branch, JsonNode> visit)
        {
            visit(branch, json);
            foreach (var (index, child) in branch.List.Index())
                Walk(child, json["list"]![index]!, visit);
            foreach (var (key, child) in branch.Map)
                Walk(child, json["map"]![key]!, visit);
        }

        private JsonNode Generate(int depth)
        {
            var list = new JsonArray();
            var map = new JsonObject();
            for (var count = depth == 0 ? 0 : dice.Next(4); count > 0; count--)
                list.Add(Generate(depth - 1));
            for (var count = depth == 0 ? 0 : dice.Next(2); count > 0; count--)
                map[$"k{count}"] = Generate(depth - 1);
            var node = new JsonObject { ["name"] = $"n{dice.Next(2)}", ["count"] = dice.Next(2), ["list"] = list, ["map"] = map };
            if (dice.Next(4) > 0)
                node["x"] = ++lastSerial;
            return node;
        }

        private Branch Read(JsonNode json)
        {
            var root = KeptMembers.Read<Branch>(this, "k", new(JsonSerializer.SerializeToUtf8Bytes(json), 0), options)!;
            Walk(root, json, (branch, stored) => serials[branch] = (int?)stored["x"]);
            return root;
        }

        private Branch Edit(Branch branch)
        {
            // A copy of a node that was never read cannot be traced, and a write may then be rejected as unclear.
            if (branch.Count < 0)
                return branch;
            List<Branch> list = [.. branch.List.Where(_ => dice.Next(6) > 0).Select(Edit).OrderBy(_ => dice.Next())];
            var map = branch.Map.ToDictionary(entry => entry.Key, entry => Edit(entry.Value));
            if (dice.Next(4) == 0)
                list.Insert(dice.Next(list.Count + 1), Create());
            if (dice.Next(4) == 0 && list.Count > 0)
            {
                map[$"moved{++lastSerial}"] = list[0];
                list.RemoveAt(0);
            }

            if (dice.Next(2) == 0)
            {
                var copy = branch with { Count = dice.Next(2), List = list, Map = map };
                serials[copy] = serials[branch];
                return copy;
            }

            branch.List.Clear();
            branch.List.AddRange(list);
            foreach (var (key, child) in map)
                branch.Map[key] = child;
            return branch;
        }

        /// <summary>It has less than half of its members in common with any other node.</summary>
        private Branch Create()
        {
            var serial = ++lastSerial;
            var leaf = new Branch($"leaf{serial}", -serial, [], []);
            var created = new Branch($"new{serial}", -serial, [], new() { [$"k{serial}"] = leaf });
            serials[leaf] = null;
            serials[created] = null;
            return created;
        }
    }
}
