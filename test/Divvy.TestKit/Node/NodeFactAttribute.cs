using Xunit;

namespace Divvy.TestKit.Node;

/// <summary>A fact that needs node and npm; skipped, with a reason that cannot be overlooked, without them.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class NodeFactAttribute : FactAttribute
{
    private static readonly string? Missing = NodeProject.CanRun
        ? null
        : "NOT TESTED AGAINST THE OFFICIAL JAVASCRIPT CLIENTS: node and npm are missing on the PATH";

    public NodeFactAttribute() => Skip = Missing;
}
