using Divvy.Rpc.Sharding;

namespace Divvy.Rpc;

/// <summary>The methods of Protos/divvy/history.proto.</summary>
internal static class HistoryMethods
{
    public static readonly RpcMethod<TrafficReport, TrafficReportResponse> ReportTraffic =
        new("divvy.v1.History", "ReportTraffic");
}
