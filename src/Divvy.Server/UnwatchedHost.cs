using Microsoft.AspNetCore.Builder;

namespace Divvy.Server;

/// <summary>Builds web applications that read their configuration once. To detect changes, .NET would watch everything
/// under the current directory: the whole disk under a service manager, and every write of a store located there.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class UnwatchedHost
{
    public static WebApplicationBuilder CreateBuilder() =>
        WebApplication.CreateSlimBuilder(["--hostBuilder:reloadConfigOnChange=false"]);
}
