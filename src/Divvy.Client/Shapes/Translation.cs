namespace Divvy.Client.Shapes;

/// <summary>The ways in which <see cref="JsonTranslator"/> rewrites a value.</summary>
[Flags]
internal enum Translation
{
    None = 0,

    /// <summary>From the stored form to the one that this build's types read.</summary>
    Read = 1,

    /// <summary>The same, but it also drops the unknown members that a method can ignore.</summary>
    ReadArgument = 2,

    /// <summary>From the form that this build's types write to the stored one.</summary>
    Write = 4,

    /// <summary>Reading back what was written, for a type that has a migration but no recorded mark.</summary>
    Check = 8,

    /// <summary>Keeping the members that only a later version knows, when an object is sent or received.</summary>
    Carry = 16,
}
