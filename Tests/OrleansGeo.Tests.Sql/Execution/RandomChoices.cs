namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>The choices from which generators build their texts.</summary>
internal static class RandomChoices
{
    public static T Pick<T>(this Prng random, params IReadOnlyList<T> choices) => choices[random.Below(choices.Count)];

    public static string Maybe(this Prng random, double probability, Func<string> text) => random.Chance(probability) ? text() : "";

    /// <summary>Returns between 1 and <paramref name="countMax"/> texts, separated by commas.</summary>
    public static string Several(this Prng random, int countMax, Func<string> text) =>
        string.Join(", ", Enumerable.Range(0, 1 + random.Below(countMax)).Select(_ => text()));

    /// <summary>Returns between 1 and <paramref name="countMax"/> different choices, in a random order.</summary>
    public static T[] Some<T>(this Prng random, int countMax, IEnumerable<T> choices)
    {
        T[] all = [.. choices];
        random.Shuffle(all.AsSpan());
        return all[..(1 + random.Below(Math.Min(countMax, all.Length)))];
    }
}
