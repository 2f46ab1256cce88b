using Divvy.Coordination.Admin;
using Divvy.Programs.Running;
using Divvy.Simulation.Nodes;

namespace Divvy.Simulation.Interpreters;

/// <summary>Values of one key that fill its shard, as a large collection would.</summary>
internal sealed class Ballast(InterpreterNodes nodes, string key)
{
    private const int MaxValues = 60;
    private const int NotFound = 404;

    private static readonly int[] sizes = [200_000, 20_000, 2000];
    private static readonly TimeSpan patience = TimeSpan.FromSeconds(90);

    /// <exception cref="StuckException">The values cannot be deleted afterwards.</exception>
    public async Task HoldAsync(TimeSpan time)
    {
        var count = 0;
        foreach (var size in sizes)
        {
            for (var hasRoom = true; hasRoom && count < MaxValues; count++)
            {
                var value = new ValueView(key, new byte[size], $"{count}");
                hasRoom = await nodes.TryAdministerAsync(admin => new ValueAdmin(admin).SetAsync(NodeRun.Space, value, default));
            }
        }

        await nodes.Run.World.Delay(time);
        for (var number = 0; number < count; number++)
            await DeleteAsync($"{number}");
    }

    private async Task DeleteAsync(string name)
    {
        var world = nodes.Run.World;
        for (var deadline = world.Now + patience; ; await world.Delay(TimeSpan.FromSeconds(1)))
        {
            try
            {
                await nodes.AdministerAsync(admin => new ValueAdmin(admin).DeleteAsync(NodeRun.Space, key, name, default));
                return;
            }
            catch (IOException failure)
            {
                if (failure.InnerException is AdminException { Status: NotFound })
                    return;
                if (world.Now > deadline)
                    throw new StuckException("a command keeps failing", failure.Message);
            }
        }
    }
}
