namespace Divvy.Packages.Tests.Upgrades;

/// <summary>Tests that share the club program, which is compiled once.</summary>
[CollectionDefinition(nameof(ClubProgram))]
public sealed class ClubCollection : ICollectionFixture<ClubProgram>;
