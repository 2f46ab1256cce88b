namespace Divvy.Types.Tests.Generation;

/// <summary>One member of a generated state.</summary>
/// <param name="Id">Stands for its meaning, and stays when it is renamed.</param>
/// <param name="Name">Its name in the code.</param>
/// <param name="Leaf">The type of what it holds.</param>
/// <param name="Container">How it holds that.</param>
internal sealed record Member(int Id, string Name, Leaf Leaf, Container Container)
{
    public enum Form
    {
        Property,
        InitOnly,
        Field,
        PrivateSetter,

        /// <summary>A private field, and a property that returns it.</summary>
        View,

        /// <summary>A setter that limits a number.</summary>
        Clamped,
    }

    public Form Style { get; init; }

    public string Attributes { get; init; } = "";

    /// <summary>The expression of its initializer; null: it has none.</summary>
    public string? Initial { get; init; } = Container.Initial?.Replace("«T»", Leaf.Type);

    /// <summary>It belongs to an object inside the state.</summary>
    public bool IsNested { get; init; }

    public string Type => Container.Type.Replace("«T»", Leaf.Type);

    /// <summary>The same meaning with another type, and without an initializer that would not fit that.</summary>
    public Member As(Leaf leaf, Container container) =>
        new(Id, Name, leaf, container) { Style = Style == Form.Clamped ? Form.Property : Style, Attributes = Attributes, IsNested = IsNested };

    public string Value(Random random) => Fill(random.Pick(Container.Values), random);

    public string OrdinaryValue() => Container.Values[0].Replace("«T»", Leaf.Type).Replace("«A»", Leaf.Values[0]).Replace("«B»", Leaf.Values[1]);

    private string Fill(string template, Random random) =>
        template.Replace("«T»", Leaf.Type).Replace("«A»", random.Pick(Leaf.Values)).Replace("«B»", random.Pick(Leaf.Values));
}
