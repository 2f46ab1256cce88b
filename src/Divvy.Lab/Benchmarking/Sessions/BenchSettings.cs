using Divvy.Commands.Output;
using Divvy.Lab.Benchmarking.Channels;

namespace Divvy.Lab.Benchmarking.Sessions;

/// <summary>What all benchmarks have in common.</summary>
internal sealed record BenchSettings
{
    public required IReadOnlyList<Uri> Endpoints { get; init; }

    /// <summary>Connection i leads to endpoint i mod n.</summary>
    public int Connections { get; init; } = 1;

    /// <summary>Client j uses connection j mod <see cref="Connections"/>.</summary>
    public int Clients { get; init; } = 1;

    /// <summary>All digits instead of four after the point.</summary>
    public bool IsPrecise { get; init; }

    /// <summary>Report second by second.</summary>
    public bool KeepsSeconds { get; init; }

    /// <summary>Connect to the leader only.</summary>
    public bool TargetsLeader { get; init; }

    /// <summary>How often the members are asked for; zero: never.</summary>
    public TimeSpan SyncInterval { get; init; }

    /// <summary>Where files for perfdash go; null: there are none.</summary>
    public string? PerfdashFolder { get; init; }

    /// <summary>NAME:PASSWORD, or null.</summary>
    public string? User { get; init; }

    public ChannelOptions Channels { get; init; } = new();

    /// <summary>Where a bar is drawn; null: nowhere.</summary>
    public TextWriter? Progress { get; init; }

    public OutputFormat Format { get; init; } = OutputFormat.Table;
}
