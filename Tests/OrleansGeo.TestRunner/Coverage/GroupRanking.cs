namespace OrleansGeo.TestRunner;

/// <summary>The probes that the tests of a group have reached, and the processor time that they took.</summary>
internal sealed record GroupCoverage(string Group, double Seconds, HashSet<int> Probes);

/// <summary>
/// Orders the test groups that reach a file by how likely each is to find a fault in it, for its time. A branch that few groups reach is
/// worth more than one that all reach, because the few were written for it. Each chosen group halves the worth of its branches, so the
/// next one is likely to test another part of the file.
/// </summary>
internal static class GroupRanking
{
    /// <summary>Returns the positions of the best <paramref name="countMax"/> groups that reach one of the probes.</summary>
    public static List<int> Rank(IReadOnlyList<GroupCoverage> groups, IReadOnlyList<int> probes, int countMax)
    {
        var reached = groups
            .Select(one => Enumerable.Range(0, probes.Count).Where(i => one.Probes.Contains(probes[i])).ToArray())
            .ToArray();
        var worth = new double[probes.Count];
        foreach (var (probe, groupCount) in reached.SelectMany(static some => some).CountBy(static probe => probe))
        {
            worth[probe] = 1.0 / groupCount;
        }

        var left = Enumerable.Range(0, groups.Count).Where(i => reached[i].Length > 0).ToList();
        var ranked = new List<int>();
        while (left.Count > 0 && ranked.Count < countMax)
        {
            // A slow group has more tests, so its time counts less than in proportion.
            var best = left.MaxBy(i => reached[i].Sum(probe => worth[probe]) / Math.Sqrt(1 + groups[i].Seconds));
            Array.ForEach(reached[best], probe => worth[probe] /= 2);
            left.Remove(best);
            ranked.Add(best);
        }

        return ranked;
    }
}
