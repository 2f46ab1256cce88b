using System.CommandLine;
using Divvy.Commands.Output;

namespace Divvy.Lab.EtcdLab;

/// <summary><c>divvy lab etcd</c>.</summary>
internal static class EtcdLabCommand
{
    public static Command Create(CommandConsole console) =>
        new("etcd", "Load, slow down, fill and shrink the embedded store or etcd, and watch its metrics.")
        {
            UpEtcdCommand.Create(console), RunEtcdCommand.Create(console),
        };
}
