namespace OrleansGeo.TestRunner;

/// <summary>Chooses the test classes for a change.</summary>
/// <param name="map">The recorded coverage. It may be older than the code.</param>
/// <param name="testFiles">The classes that exist now, by the paths of their files.</param>
internal sealed class CheckPlan(CoverageMap map, IReadOnlyDictionary<string, string> testFiles)
{
    /// <summary>The project that runs whole after every change.</summary>
    public const string Architecture = Selection.ProjectPrefix + "Architecture";

    // The processor time for starting a test program and compiling the code that all of its tests use.
    private const double ProjectSeconds = 8;
    private const double NewClassSeconds = 1;

    /// <summary>The projects from which classes are chosen.</summary>
    public static IEnumerable<string> Projects =>
        Selection.Default.Projects(Checkout.TestProjects).Where(static project => project != Architecture);

    public static string ProjectOf(string testClass) => string.Join('.', testClass.Split('.').Take(3));

    /// <summary>
    /// Returns the classes that the changed files can affect, the most likely first: changed tests, and then in turn the next class of each
    /// file. Nothing is known about classes that are newer than the map, so they take their turns too.
    /// </summary>
    public List<string> Affected(IReadOnlyList<string> changedFiles)
    {
        var rankings = changedFiles.Select(ClassesFor).Where(static classes => classes.Count > 0).ToList();
        if (rankings.Count > 0)
        {
            rankings.Add([.. testFiles.Values.Where(name => !map.Classes.ContainsKey(name))]);
        }

        var inTurn = rankings.SelectMany(static classes => classes.Index()).OrderBy(static one => one.Index).Select(static one => one.Item);
        return [.. changedFiles.Where(testFiles.ContainsKey).Select(file => testFiles[file]).Union(inTurn)];
    }

    /// <summary>Returns the first classes that fit into a processor time. A slow class does not keep out faster ones after it.</summary>
    public List<string> Fit(IEnumerable<string> classes, double seconds)
    {
        var (chosen, started) = (new List<string>(), new HashSet<string>());
        foreach (var name in classes)
        {
            var cost = map.Classes.GetValueOrDefault(name, NewClassSeconds) + (started.Contains(ProjectOf(name)) ? 0 : ProjectSeconds);
            if (cost <= seconds)
            {
                seconds -= cost;
                started.Add(ProjectOf(name));
                chosen.Add(name);
            }
        }

        return chosen;
    }

    // If the map lacks the file or lists only its best classes, those of its neighbours follow, up to the folder of the project.
    private List<string> ClassesFor(string file)
    {
        var classes = map.ClassesOf(file);
        if (classes.Count is > 0 and < CoverageMap.ClassesPerFileMax || testFiles.ContainsKey(file))
        {
            return classes;
        }

        var folders = file.Split('/');
        for (var depth = folders.Length - 1; depth >= 2; depth--)
        {
            classes = [.. classes.Union(map.ClassesBelow(string.Join('/', folders[..depth])))];
        }

        return classes;
    }
}
