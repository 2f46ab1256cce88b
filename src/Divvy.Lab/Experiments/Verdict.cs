namespace Divvy.Lab.Experiments;

/// <summary>The result of a check, a scenario or a lab. Of several results, the highest counts.</summary>
internal enum Verdict
{
    Pass,

    /// <summary>Nothing unsafe has happened, but the machine was too busy for times to mean anything.</summary>
    Overloaded,

    Fail,
}
