namespace DivvyEntities.Tests;

public sealed class ShapeTests
{
    // Fails if a change would misread stored data. Otherwise it updates bank.shapes.json, which you commit.
    [Fact]
    public Task Shapes_AreCompatible() => StoredShapes.VerifyAsync<Program>();
}
