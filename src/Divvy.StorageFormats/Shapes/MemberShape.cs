namespace Divvy.StorageFormats.Shapes;

internal sealed partial class MemberShape
{
    /// <summary>Part of <see cref="WrittenBy"/> if the member can be left out.</summary>
    public const string Omitted = "left out as";

    /// <summary>The JSON of a member of an enum that is written by its names.</summary>
    public string Spelling => WrittenBy is "" ? Name : WrittenBy;

    /// <summary>Whether a member of such an enum is what a text is read as.</summary>
    public bool Reads(string spelling) =>
        Spelling.Equals(spelling, IsExact ? StringComparison.Ordinal : StringComparison.OrdinalIgnoreCase);

    /// <summary>The number that stands for a member of an enum in stored values.</summary>
    public long Stored => HasStoredNumber ? StoredNumber : Number;
}
