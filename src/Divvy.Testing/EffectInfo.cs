namespace Divvy.Testing;

/// <summary>What a replacement of an effect can know about its attempt.</summary>
/// <param name="Id">The effect's identifier, which is the same in every attempt.</param>
/// <param name="Attempt">The number of the attempt, from 1.</param>
/// <param name="EntityKey">The key of the entity that has started it.</param>
public sealed record EffectInfo(Guid Id, int Attempt, string EntityKey);
