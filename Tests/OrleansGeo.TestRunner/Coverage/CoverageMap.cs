using System.Globalization;
using System.Text.Json;

namespace OrleansGeo.TestRunner;

/// <summary>For each source file, the test classes of the default tier that run its code. It is kept in the repository.</summary>
/// <param name="Classes">The full names of the classes, with their seconds of processor time.</param>
/// <param name="Files">For each file, the positions of its best classes in <paramref name="Classes"/>, separated by blanks.</param>
internal sealed record CoverageMap(OrderedDictionary<string, double> Classes, OrderedDictionary<string, string> Files)
{
    public const string FileName = "Tests/coverage-map.json";

    /// <summary>The most classes that are listed for a file.</summary>
    public const int ClassesPerFileMax = 40;

    private static readonly string s_path = Path.Combine(Checkout.Root, FileName);
    private static readonly JsonSerializerOptions s_format = new(JsonSerializerDefaults.Web) { WriteIndented = true };

    /// <summary>Ranks the classes for each file. <paramref name="probeFiles"/> has the source file of each probe.</summary>
    public static CoverageMap Of(IEnumerable<ClassCoverage> coverage, IReadOnlyList<string> probeFiles)
    {
        var classes = coverage.OrderBy(static one => one.Class, StringComparer.Ordinal).ToList();
        var files = probeFiles.Index().GroupBy(static probe => probe.Item, static probe => probe.Index).AsParallel()
            .Select(file => KeyValuePair.Create(file.Key, string.Join(' ', ClassRanking.Rank(classes, [.. file], ClassesPerFileMax))))
            .Where(static file => file.Value.Length > 0)
            .OrderBy(static file => file.Key, StringComparer.Ordinal);
        return new(new(classes.Select(static one => KeyValuePair.Create(one.Class, Math.Round(one.Seconds, 1)))), new(files));
    }

    public static CoverageMap Load() => JsonSerializer.Deserialize<CoverageMap>(File.ReadAllText(s_path), s_format)!;

    public void Save() => File.WriteAllText(s_path, JsonSerializer.Serialize(this, s_format) + "\n");

    /// <summary>Returns the classes of a file, the best first; none if the file is new, has no code, or has no test.</summary>
    public List<string> ClassesOf(string file) =>
    [
        .. Files.GetValueOrDefault(file, "").Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(position => Classes.GetAt(int.Parse(position, CultureInfo.InvariantCulture)).Key),
    ];

    /// <summary>Returns the classes of all files below a folder. A class is better if it is among the best of many files.</summary>
    public IEnumerable<string> ClassesBelow(string folder) => Files.Keys
        .Where(file => file.StartsWith(folder + "/", StringComparison.Ordinal))
        .SelectMany(file => ClassesOf(file).Index())
        .AggregateBy(static one => one.Item, 0.0, static (score, one) => score + (1.0 / (one.Index + 1)))
        .OrderByDescending(static one => one.Value)
        .Select(static one => one.Key);
}
