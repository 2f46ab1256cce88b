namespace Divvy.Programs.Generation;

/// <summary>The choices that the generator makes with a seeded <see cref="Random"/>.</summary>
internal static class RandomChoices
{
    public static bool Chance(this Random random, double probability) => random.NextDouble() < probability;

    public static T Pick<T>(this Random random, params IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];

    public static List<T> Subset<T>(this Random random, IEnumerable<T> all, double share) => [.. all.Where(_ => random.Chance(share))];
}
