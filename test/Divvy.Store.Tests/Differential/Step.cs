using Google.Protobuf;

namespace Divvy.Store.Tests.Differential;

/// <summary>A request, with the last token that a user got, if any.</summary>
internal sealed record Step(IMessage Request, string User = Step.Root, bool NeedsLeader = false)
{
    public const string Root = "root";

    /// <summary>Never logs in.</summary>
    public const string Nobody = "nobody";

    public override string ToString() => $"{User}{(NeedsLeader ? ", hasleader" : "")}: {Request.Descriptor.Name} {Request}";
}
