using Divvy.Client.Storage;
using Divvy.StorageFormats.Shapes;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Divvy.Testing;

#pragma warning disable RS0026 // The first parameter tells the two VerifyAsync apart.

/// <summary>Finds the changes of stored types for which a cluster would reject the application, before it is deployed.
/// </summary>
public static class StoredShapes
{
    /// <summary>Compares what each namespace stores with the file <c>NAMESPACE.shapes.json</c> beside the
    /// application's project. If all changes are harmless or declared, it updates the files. Commit them with the code.
    /// </summary>
    /// <typeparam name="TProgram">A type in the application's assembly, usually <c>Program</c>.</typeparam>
    /// <param name="rollingDeployment">Whether the previous version runs beside this one during a deployment. Pass
    /// false only if you stop all instances to deploy.</param>
    /// <exception cref="InvalidOperationException">A change is breaking, a file is damaged or belongs to no namespace,
    /// or a file was missing and has now been created. The message says what to do.</exception>
    public static Task VerifyAsync<TProgram>(bool rollingDeployment = true)
        where TProgram : class => VerifyAsync(new WebApplicationFactory<TProgram>(), rollingDeployment);

    /// <summary>Does the same with a factory's customizations, and in the content root that it sets. The
    /// factory is not started or disposed.</summary>
    public static async Task VerifyAsync<TProgram>(
        WebApplicationFactory<TProgram> factory, bool rollingDeployment = true)
        where TProgram : class
    {
        string? directory = null;
        var cluster = await TestCluster.StartAsync(factory, 1, options => options.ConfigureWebHost = NoteDirectory)
            .ConfigureAwait(false);
        await using (cluster.ConfigureAwait(false))
        {
            var instance = cluster.Instances[0];
            Dictionary<string, ShapeApplicant> builds = [];
            foreach (var space in instance.Hosts.Select(host => host.Namespace))
            {
                if (instance.Services.GetKeyedService<OpenShards>(space) is { } store)
                    builds[space] = store.Shapes.ApplicantOf(session: 0, "");
            }
            directory ??= instance.Services.GetRequiredService<IHostEnvironment>().ContentRootPath;
            ShapeFiles.Verify(
                directory,
                builds.ToDictionary(one => one.Key, one => one.Value.Build),
                rollingDeployment,
                (type, member) => builds.Values.Max(build => build.CheckDefault!(type, member)));
        }

        // The factory has found the project. The application can still choose another content root.
        void NoteDirectory(IWebHostBuilder builder) => directory = builder.GetSetting(WebHostDefaults.ContentRootKey);
    }
}
