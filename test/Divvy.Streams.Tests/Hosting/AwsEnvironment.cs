using System.Net;
using System.Runtime.CompilerServices;
using Amazon.Runtime;
using Amazon.Runtime.Internal;

namespace Divvy.Streams.Tests.Hosting;

/// <summary>The variables that the AWS SDK reads, for one test: none but those it sets. Whatever would leave loopback goes
/// to the test's own server.</summary>
internal sealed class AwsEnvironment : IDisposable
{
    private const string NoMetadata = "AWS_EC2_METADATA_DISABLED";

    private readonly Dictionary<string, string?> before = [];
    private readonly IWebProxy proxy = HttpClient.DefaultProxy;
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("divvy-aws-");

    public AwsEnvironment(Uri server)
    {
        HttpClient.DefaultProxy = new WebProxy(server, BypassOnLocal: true);
        foreach (string name in Environment.GetEnvironmentVariables().Keys)
        {
            if (name.StartsWith("AWS_", StringComparison.Ordinal) && name != NoMetadata)
                Set(name, null);
        }

        SetProfiles("");
    }

    [ModuleInitializer]
    public static void NeverAskForInstanceMetadata() => Environment.SetEnvironmentVariable(NoMetadata, "true");

    public void Set(string name, string? value)
    {
        before.TryAdd(name, Environment.GetEnvironmentVariable(name));
        Environment.SetEnvironmentVariable(name, value);
        Forget();
    }

    public void SetProfiles(string text) => Amazon.AWSConfigs.AWSProfilesLocation = Write("credentials", text);

    /// <summary>Makes a file; its path.</summary>
    public string Write(string name, string text)
    {
        var path = Path.Combine(folder.FullName, name);
        File.WriteAllText(path, text);
        return path;
    }

    public void Dispose()
    {
        foreach (var (name, value) in before)
            Environment.SetEnvironmentVariable(name, value);
        (HttpClient.DefaultProxy, Amazon.AWSConfigs.AWSProfilesLocation) = (proxy, null);
        Forget();
        folder.Delete(recursive: true);
    }

    private static void Forget()
    {
        FallbackInternalConfigurationFactory.Reset();
        FallbackRegionFactory.Reset();
    }
}
