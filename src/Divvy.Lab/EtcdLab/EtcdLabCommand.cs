using System.CommandLine;
using Divvy.Commands.Output;

namespace Divvy.Lab.EtcdLab;

/// <summary><c>divvy lab etcd</c>.</summary>
internal static class EtcdLabCommand
{
    public static Command Create(CommandConsole console) =>
        new("etcd", "Load a store, slow it, fill it, shrink it, and see that in its metrics: the embedded one or etcd.")
        {
            UpEtcdCommand.Create(console), RunEtcdCommand.Create(console),
        };
}
