using Microsoft.AspNetCore.Builder;

namespace Divvy.Server;

/// <summary>Web applications that read their settings once. To see a change of them, .NET would watch all that is below
/// the current folder: the whole disk under a service manager, and every write of a store that lies there.</summary>
public static class UnwatchedHost
{
    public static WebApplicationBuilder CreateBuilder() =>
        WebApplication.CreateSlimBuilder(["--hostBuilder:reloadConfigOnChange=false"]);
}
