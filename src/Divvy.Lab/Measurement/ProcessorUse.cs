namespace Divvy.Lab.Measurement;

/// <summary>How many processors were busy during some time, on average. Pure.</summary>
/// <param name="Lab">With this process and all that it has started.</param>
/// <param name="Others">With other programs, or other virtual machines.</param>
/// <param name="OfMachine">How many processors the machine has.</param>
/// <param name="Allowed">How many of them this process may use.</param>
internal readonly record struct ProcessorUse(double Lab, double Others, int OfMachine, int Allowed)
{
    /// <summary>A lab that has this many processors to itself does not mind other programs.</summary>
    private const int Enough = 2;

    private const double MaxShareOfOthers = 0.15;

    public double LabShare => Lab / Allowed;

    /// <summary>Why other programs have spoiled the lab's times; null: they have not.</summary>
    public string? Overload => Others > MaxShareOfOthers * OfMachine && OfMachine - Others < Enough
        ? $"other programs used {Others:0.0} of {OfMachine} processors"
        : null;
}
