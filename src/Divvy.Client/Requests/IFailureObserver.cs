using Microsoft.AspNetCore.Http;

namespace Divvy.Client.Requests;

/// <summary>Sees the exception of a sharded request before the application's middleware does.</summary>
internal interface IFailureObserver
{
    void Observe(HttpContext context, Exception failure);
}
