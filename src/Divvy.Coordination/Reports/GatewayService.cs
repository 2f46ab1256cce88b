using Divvy.Coordination.Mirror;
using Divvy.Rpc;
using Divvy.Rpc.Sharding;

namespace Divvy.Coordination.Reports;

/// <summary>Takes a gateway's report, and answers with what operators want of it.</summary>
internal sealed class GatewayService(ReportRegistry reports, StoreMirror mirror)
{
    public ValueTask<GatewaySwitches> ReportAsync(GatewayReport report, RpcServerContext context)
    {
        var config = mirror.Current.Find(report.Namespace)?.Config
            ?? throw new RpcException(RpcStatusCode.NotFound, "this server knows no such namespace");
        reports.Note(report);
        return new(new GatewaySwitches
        {
            Cache = config.GatewayCache ?? "",
            UncooledKeys = { config.UncooledKeys ?? [] },
        });
    }
}
