using Divvy.Server;
using Divvy.Server.Addresses;
using Microsoft.Extensions.Configuration;

namespace Divvy.Node;

/// <summary>Reads a node's options from the configuration: peers also as an array, times also as <c>4s</c>.</summary>
internal static class NodeSection
{
    private const string Name = "Divvy:Node";

    /// <exception cref="ShardServerException">A value cannot be read, or a key is none of the options: a node that
    /// overlooked its misspelt peers would found a cluster of its own.</exception>
    public static void Bind(ShardNodeOptions options, IConfiguration configuration)
    {
        var section = configuration.GetSection(Name);
        var values = section.AsEnumerable(makePathsRelative: true)
            .Where(entry => !entry.Key.StartsWith("Peers:", StringComparison.OrdinalIgnoreCase))
            .ToDictionary(StringComparer.OrdinalIgnoreCase);
        var peers = section.GetSection(nameof(options.Peers));
        if (string.IsNullOrEmpty(peers.Value) && peers.Exists())
            values[peers.Key] = string.Join(',', peers.GetChildren().Select(peer => peer.Value));
        string[] times = [nameof(options.SessionTtl), nameof(options.ElectionTimeout), nameof(options.DeadAfter)];
        try
        {
            foreach (var key in times.Where(key => section[key]?.Contains(':') == false))
            {
                values[key] = DurationText.TryParse(section[key]!, out var time, out var error)
                    ? time.ToString()
                    : throw new InvalidOperationException($"{key}: {error}");
            }

            new ConfigurationBuilder().AddInMemoryCollection(values).Build()
                .Bind(options, binder => binder.ErrorOnUnknownConfiguration = true);
        }
        catch (InvalidOperationException failure)
        {
            throw new ShardServerException(ServerProblem.Setting, $"{Name} is wrong: {failure.Message}", failure);
        }
    }
}
