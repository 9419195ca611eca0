namespace OrleansGeo.TestRunner;

/// <summary>Chooses the groups of tests for a change; see <see cref="TestGroup"/>.</summary>
/// <param name="map">The recorded coverage. It may be older than the code.</param>
/// <param name="testFiles">The classes with tests in the default tier that exist now, by the paths of their files.</param>
internal sealed class CheckPlan(CoverageMap map, IReadOnlyDictionary<string, string> testFiles)
{
    /// <summary>The project that runs whole after every change.</summary>
    public const string Architecture = Selection.ProjectPrefix + "Architecture";

    // The processor time for starting a test program and compiling the code that all of its tests use.
    private const double ProjectSeconds = 8;
    private const double NewClassSeconds = 1;

    /// <summary>The projects from which groups are chosen.</summary>
    public static IEnumerable<string> Projects =>
        Selection.Default.Projects(Checkout.TestProjects).Where(static project => project != Architecture);

    /// <summary>
    /// Returns the groups that the changed files can affect, the most likely first: changed tests, and then in turn the next group of each
    /// file. Nothing is known about groups that are newer than the map, so they take their turns too.
    /// </summary>
    public List<string> Affected(IReadOnlyList<string> changedFiles)
    {
        var rankings = changedFiles.Select(GroupsFor).Where(static groups => groups.Count > 0).ToList();
        if (rankings.Count > 0)
        {
            rankings.Add([.. testFiles.Values.Where(name => !map.Groups.ContainsKey(name))]);
        }

        var inTurn = rankings.SelectMany(static groups => groups.Index()).OrderBy(static one => one.Index).Select(static one => one.Item);
        return [.. changedFiles.Where(testFiles.ContainsKey).Select(file => testFiles[file]).Union(inTurn)];
    }

    /// <summary>Returns the first groups that fit into a processor time. A slow group does not keep out faster ones after it.</summary>
    public List<string> Fit(IEnumerable<string> groups, double seconds)
    {
        var (chosen, started) = (new List<string>(), new HashSet<string>());
        foreach (var name in groups)
        {
            var project = TestGroup.ProjectOf(name);
            var cost = map.Groups.GetValueOrDefault(name, NewClassSeconds) + (started.Contains(project) ? 0 : ProjectSeconds);
            if (cost <= seconds)
            {
                seconds -= cost;
                started.Add(project);
                chosen.Add(name);
            }
        }

        return chosen;
    }

    // If the map lacks the file or lists only its best groups, those of its neighbours follow, up to the folder of the project.
    private List<string> GroupsFor(string file)
    {
        var groups = map.GroupsOf(file);
        if (groups.Count is > 0 and < CoverageMap.GroupsPerFileMax || testFiles.ContainsKey(file))
        {
            return groups;
        }

        var folders = file.Split('/');
        for (var depth = folders.Length - 1; depth >= 2; depth--)
        {
            groups = [.. groups.Union(map.GroupsBelow(string.Join('/', folders[..depth])))];
        }

        return groups;
    }
}
