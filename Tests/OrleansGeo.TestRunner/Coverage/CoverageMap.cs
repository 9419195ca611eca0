using System.Globalization;
using System.Text.Json;

namespace OrleansGeo.TestRunner;

/// <summary>For each source file, the groups of tests that run its code. It is kept in the repository.</summary>
/// <param name="Groups">The names of the groups, with their seconds of processor time.</param>
/// <param name="Files">For each file, the positions of its best groups in <paramref name="Groups"/>, separated by blanks.</param>
internal sealed record CoverageMap(OrderedDictionary<string, double> Groups, OrderedDictionary<string, string> Files)
{
    public const string FileName = "Tests/coverage-map.json";

    /// <summary>The most groups that are listed for a file.</summary>
    public const int GroupsPerFileMax = 60;

    // A slower test of the long tier would take too much of the time of a check.
    private const double LongSecondsMax = 10;

    private static readonly string s_path = Path.Combine(Checkout.Root, FileName);
    private static readonly JsonSerializerOptions s_format = new(JsonSerializerDefaults.Web) { WriteIndented = true };

    /// <summary>Ranks the groups for each file. <paramref name="probeFiles"/> has the source file of each probe.</summary>
    public static CoverageMap Of(IEnumerable<GroupCoverage> coverage, IReadOnlyList<string> probeFiles)
    {
        var groups = coverage.Where(static one => !TestGroup.IsLong(one.Group) || one.Seconds <= LongSecondsMax)
            .OrderBy(static one => one.Group, StringComparer.Ordinal).ToList();
        var files = probeFiles.Index().GroupBy(static probe => probe.Item, static probe => probe.Index).AsParallel()
            .Select(file => KeyValuePair.Create(file.Key, string.Join(' ', GroupRanking.Rank(groups, [.. file], GroupsPerFileMax))))
            .Where(static file => file.Value.Length > 0)
            .OrderBy(static file => file.Key, StringComparer.Ordinal);
        return new(new(groups.Select(static one => KeyValuePair.Create(one.Group, Math.Round(one.Seconds, 1)))), new(files));
    }

    public static CoverageMap Load() => JsonSerializer.Deserialize<CoverageMap>(File.ReadAllText(s_path), s_format)!;

    public void Save() => File.WriteAllText(s_path, JsonSerializer.Serialize(this, s_format) + "\n");

    /// <summary>Returns the groups of a file, the best first; none if the file is new, has no code, or has no test.</summary>
    public List<string> GroupsOf(string file) =>
    [
        .. Files.GetValueOrDefault(file, "").Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(position => Groups.GetAt(int.Parse(position, CultureInfo.InvariantCulture)).Key),
    ];

    /// <summary>Returns the groups of all files below a folder. A group is better if it is among the best of many files.</summary>
    public IEnumerable<string> GroupsBelow(string folder) => Files.Keys
        .Where(file => file.StartsWith(folder + "/", StringComparison.Ordinal))
        .SelectMany(file => GroupsOf(file).Index())
        .AggregateBy(static one => one.Item, 0.0, static (score, one) => score + (1.0 / (one.Index + 1)))
        .OrderByDescending(static one => one.Value)
        .Select(static one => one.Key);
}
