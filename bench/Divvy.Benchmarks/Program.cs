using System.Globalization;
using BenchmarkDotNet.Running;
using Divvy.Benchmarks.HotKeys;
using Divvy.Benchmarks.Mvcc;
using Divvy.Benchmarks.Routing;
using Divvy.Benchmarks.Rpc;

if (args is ["mvcc-memory"])
    MemoryReport.Print();
else if (args is ["hot-keys"])
    HotKeyReport.Print();
else if (args is [("store-server" or "rpc-server") and var server, var port])
    await StoreServer.RunAsync(Number(port), withStore: server == "store-server");
else if (args is ["routers", var address, var space, var count])
    await RouterCrowd.RunAsync(new Uri(address), space, Number(count));
else if (args is ["traffic", var addresses, var name, var instances, var shards])
    await TrafficCrowd.RunAsync([.. addresses.Split(',').Select(one => new Uri(one))], name, Number(instances), Number(shards));
else
    BenchmarkSwitcher.FromAssembly(typeof(Program).Assembly).Run(args);

static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
