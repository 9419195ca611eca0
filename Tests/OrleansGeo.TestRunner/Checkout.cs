namespace OrleansGeo.TestRunner;

/// <summary>The folders of the checkout in which this program was built.</summary>
internal static class Checkout
{
    // This program is in Tests/PROJECT/bin/CONFIGURATION/FRAMEWORK, as the tests are.
    private static readonly DirectoryInfo s_output = new(AppContext.BaseDirectory);
    private static readonly DirectoryInfo s_tests = s_output.Parent!.Parent!.Parent!.Parent!;

    public static string Root => s_tests.Parent!.FullName;

    /// <summary>The last two folders of an assembly's path, from which tests learn their configuration and framework.</summary>
    public static string OutputFolders => Path.Combine(s_output.Parent!.Name, s_output.Name);

    public static IEnumerable<string> TestProjects => s_tests.EnumerateDirectories(Selection.ProjectPrefix + "*")
        .SelectMany(static folder => folder.EnumerateFiles("*.csproj"))
        .Select(static file => Path.GetFileNameWithoutExtension(file.Name));

    public static string AssemblyOf(string project) => Path.Combine(s_tests.FullName, project, "bin", OutputFolders, $"{project}.dll");

    /// <summary>Returns the source files of a test project, relative to the root.</summary>
    public static IEnumerable<string> SourcesOf(string project) =>
        Directory.EnumerateFiles(Path.Combine(s_tests.FullName, project), "*.cs", SearchOption.AllDirectories)
            .Select(static path => Path.GetRelativePath(Root, path))
            .Where(static path => !IsGenerated(path))
            .Order(StringComparer.Ordinal);

    public static bool IsGenerated(string path) => path.Contains("/obj/", StringComparison.Ordinal);
}
