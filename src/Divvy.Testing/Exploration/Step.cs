using System.Reflection;

namespace Divvy.Testing;

/// <summary>A commit, an attempt of an effect or a part of it, a keyed request or a webhook. Steps are counted by name,
/// so that they keep their identifiers when concurrent ones happen in another order.</summary>
/// <param name="Name">Such as <c>Order.Pay</c>.</param>
/// <param name="Key">The key that it concerns; empty: it has none that the application has chosen.</param>
/// <param name="Faults">What can go wrong at it.</param>
internal sealed record Step(string Name, string Key, IReadOnlyList<FaultKind> Faults)
{
    /// <summary>The application's code; null: the step is Divvy's own.</summary>
    public MethodBase? Method { get; init; }

    /// <summary>Its method has failed, so its commit stores only that.</summary>
    public bool HasFailed { get; init; }

    /// <summary>It is an attempt of an effect that has no failure handler, and so is parked if it fails for good.
    /// </summary>
    public bool IsUnhandled { get; init; }

    /// <summary>Its place among the steps with its name, from 1.</summary>
    public int Number { get; init; }

    /// <summary>Its place among those that also have its key.</summary>
    public int NumberOfKey { get; init; }

    public string Id => $"{Name}#{Number}";

    public string IdWithKey => $"{Name}@{Uri.EscapeDataString(Key)}#{NumberOfKey}";

    public bool Matches(Fault fault) => Faults.Contains(fault.Kind) && (fault.Step == Id || fault.Step == IdWithKey);

    public override string ToString() => Key is "" ? Id : $"{Id} ({Key})";
}
