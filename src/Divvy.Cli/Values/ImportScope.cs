namespace Divvy.Cli.Values;

/// <summary>What an import does with the stored entities that its file lacks.</summary>
internal enum ImportScope
{
    /// <summary>They stay, but the import is rejected if it takes other entities back.</summary>
    Unstated,

    /// <summary>They stay, because they have had nothing to do with those in the file.</summary>
    KeepOthers,

    /// <summary>They are deleted, like all other values that the file lacks.</summary>
    Replace,
}
