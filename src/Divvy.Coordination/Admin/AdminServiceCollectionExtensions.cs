using System.Text.Json.Serialization.Metadata;
using Divvy.Coordination.Doctor;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Coordination.Admin;

/// <summary>What the admin API needs of the web application it is mapped into.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class AdminServiceCollectionExtensions
{
    /// <summary>Adds problem details and the JSON of the API.</summary>
    public static IServiceCollection AddAdminApi(this IServiceCollection services)
    {
        services.AddProblemDetails();
        services.Configure<JsonOptions>(json => json.SerializerOptions.TypeInfoResolver =
            JsonTypeInfoResolver.Combine(
                AdminJson.Default, ValueJson.Default, HistoryJson.Default, DoctorJson.Default,
                json.SerializerOptions.TypeInfoResolver));
        return services;
    }
}
