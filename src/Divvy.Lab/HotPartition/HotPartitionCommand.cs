using System.CommandLine;
using Divvy.Commands.Output;
using Divvy.Lab.HotPartition.Fronting;
using Divvy.Lab.HotPartition.Shards;

namespace Divvy.Lab.HotPartition;

/// <summary><c>divvy lab hot-partition</c>.</summary>
internal static class HotPartitionCommand
{
    public static Command Create(CommandConsole console) =>
        new("hot-partition", "See how one hot key overloads a shard, and how a gateway cools it.")
        {
            LabGatewayCommand.Create(console),
            DataShardCommand.Create(console),
            UpHotPartitionCommand.Create(console),
            RunHotPartitionCommand.Create(console),
        };
}
