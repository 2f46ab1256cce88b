using System.Reflection;
using System.Runtime.Loader;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Divvy.Client.Storage;

/// <summary>Finds the assemblies whose attributes declare what a build stores. The result does not depend on which
/// assemblies are loaded, so it is the same on every instance and in a test.</summary>
internal static class StoringAssemblies
{
    /// <summary>The application's assembly, those of the hosted classes, and the references that they name.</summary>
    public static HashSet<Assembly> Of(IServiceProvider services, IEnumerable<Type> hosted)
    {
        HashSet<Assembly> found = [];
        if (services.GetService<IHostEnvironment>()?.ApplicationName is { Length: > 0 } application)
            Add(Find(application, typeof(ShardStore).Assembly) ?? Assembly.GetEntryAssembly());
        foreach (var type in hosted)
            Add(type.Assembly);
        return found;

        void Add(Assembly? assembly)
        {
            if (assembly is null || !found.Add(assembly))
                return;
            foreach (var reference in assembly.GetCustomAttributes<StoringAssemblyAttribute>())
                Add(Find(reference.Name, assembly));
        }
    }

    /// <summary>Null: it is not the name of an assembly, or the assembly was not deployed and so stores nothing.
    /// </summary>
    private static Assembly? Find(string name, Assembly user)
    {
        try
        {
            return AssemblyLoadContext.GetLoadContext(user)?.LoadFromAssemblyName(new(name));
        }
        catch (Exception failure) when (failure is IOException or ArgumentException or BadImageFormatException)
        {
            return null;
        }
    }

    /// <summary>A class that a namespace hosts, registered as a service with the namespace as its key.</summary>
    internal sealed record HostedClass(Type Type);
}
