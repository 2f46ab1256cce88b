namespace Divvy.Types.Tests.Library;

/// <summary>A value that says itself what it stands for, so that 1250 cents equal 12.50 euros.</summary>
public interface IHasMeaning
{
    string Meaning { get; }
}
