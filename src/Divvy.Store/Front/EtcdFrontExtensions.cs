using Divvy.Store.Front.Responses;
using Divvy.Store.Metrics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Divvy.Store.Front;

/// <summary>Puts etcd's HTTP endpoints into an ASP.NET Core pipeline.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class EtcdFrontExtensions
{
    /// <summary>Serves etcd's endpoints on one port, where they take precedence over other endpoints, and
    /// <c>/metrics</c> on every port. Every other request passes to the next middleware. Call it right after
    /// <c>UseRpc</c>.</summary>
    /// <param name="app">The pipeline.</param>
    /// <param name="front">The endpoints.</param>
    /// <param name="isEtcdPort">Whether a local port is the one with etcd's endpoints; null: every port is.</param>
    /// <param name="otherMetrics">Serves <c>/metrics</c> with other metrics of the same process, in the text format;
    /// etcd's are written after them. Their names must be others than etcd's. Null: there are none.</param>
    public static IApplicationBuilder UseEtcdFront(
        this IApplicationBuilder app,
        EtcdFront front,
        Func<int, bool>? isEtcdPort = null,
        RequestDelegate? otherMetrics = null) => app.Use(next => http =>
    {
        if (http.Request.Path == EtcdFront.MetricsPath && IsRead(http.Request.Method))
            return AnswerMetricsAsync(http, front, otherMetrics);
        var isEtcd = isEtcdPort?.Invoke(http.Connection.LocalPort) ?? true;
        return (isEtcd ? front.TryAnswer(http) : null) ?? next(http);
    });

    private static async Task AnswerMetricsAsync(HttpContext http, EtcdFront front, RequestDelegate? otherMetrics)
    {
        if (otherMetrics is null)
        {
            await PlainText.AnswerAsync(http.Response, front.RenderMetrics(), ExpositionWriter.ContentType);
            return;
        }
        await otherMetrics(http);
        await http.Response.WriteAsync(front.RenderMetrics(), http.RequestAborted);
    }

    private static bool IsRead(string method) => HttpMethods.IsGet(method) || HttpMethods.IsHead(method);
}
