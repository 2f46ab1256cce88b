namespace Divvy.Packages.Tests.Upgrades;

/// <summary>Tests that share the club program, which is compiled once, or the fixed ports of released data directories.</summary>
[CollectionDefinition(nameof(ClubProgram))]
public sealed class ClubCollection : ICollectionFixture<ClubProgram>;
