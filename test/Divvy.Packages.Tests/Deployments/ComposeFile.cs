using YamlDotNet.Serialization;
using YamlDotNet.Serialization.NamingConventions;

namespace Divvy.Packages.Tests.Deployments;

/// <summary>What the services of a Compose file run.</summary>
internal sealed class ComposeFile
{
    public Dictionary<string, Service> Services { get; set; } = [];

    /// <summary>The parser knows an anchor only if it has read its value.</summary>
    [YamlMember(Alias = "x-node", ApplyNamingConventions = false)]
    public Dictionary<string, string?> SharedEnvironment { get; set; } = [];

    public static ComposeFile Parse(string text) => new DeserializerBuilder()
        .WithNamingConvention(CamelCaseNamingConvention.Instance).IgnoreUnmatchedProperties().Build().Deserialize<ComposeFile>(text);

    internal sealed class Service
    {
        public string[] Command { get; set; } = [];

        public Dictionary<string, string?> Environment { get; set; } = [];
    }
}
