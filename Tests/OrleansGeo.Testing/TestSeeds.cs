using System.Globalization;

namespace OrleansGeo.Testing;

/// <summary>The seeds of tests that try many inputs. Runs with the same <c>GEO_SEED</c> and <c>GEO_FACTOR</c> test the same.</summary>
public static class TestSeeds
{
    /// <summary>The first seed: <c>GEO_SEED</c>, or 1.</summary>
    public static ulong First { get; } = Read("GEO_SEED");

    /// <summary>Multiplies the number of seeds or cases of each test: <c>GEO_FACTOR</c>, or 1.</summary>
    public static int Factor { get; } = checked((int)Read("GEO_FACTOR"));

    /// <summary>Returns the seeds of a test that usually runs this many.</summary>
    public static IEnumerable<ulong> Take(int usual) => Enumerable.Range(0, checked(usual * Factor)).Select(static i => First + (ulong)i);

    private static ulong Read(string variable) => Environment.GetEnvironmentVariable(variable) switch
    {
        null or "" => 1,
        var text when ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number > 0 => number,
        var text => throw new FormatException($"{variable} must be a whole number above 0, not '{text}'"),
    };
}
