namespace Divvy.Entities.Protocol;

internal sealed partial class JournalEntry
{
    /// <summary>Whether it begins a step.</summary>
    public bool IsCall => KindCase is KindOneofCase.ReadHash or KindOneofCase.Intent;

    public bool IsReply => KindCase is KindOneofCase.ReplyPart or KindOneofCase.LostReply;
}
