namespace OrleansGeo.Testing;

/// <summary>The files of the repository from which the tests were built.</summary>
public static class SourceTree
{
    /// <summary>The folder of the solution.</summary>
    public static string Root { get; } = FindRoot();

    /// <summary>Returns the full path of a path in the repository.</summary>
    public static string PathOf(string path) => Path.Combine(Root, path);

    /// <summary>Reads a text file of the repository.</summary>
    public static string Read(string path) => File.ReadAllText(PathOf(path));

    /// <summary>Returns the path of a project's assembly in the configuration of the tests. It may not be built.</summary>
    public static string AssemblyOf(string projectFolder, string name, string? framework = null)
    {
        var output = new DirectoryInfo(AppContext.BaseDirectory);
        return Path.Combine(Root, projectFolder, "bin", output.Parent!.Name, framework ?? output.Name, $"{name}.dll");
    }

    private static string FindRoot()
    {
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
        {
            if (File.Exists(Path.Combine(folder.FullName, "OrleansGeo.sln")))
            {
                return folder.FullName;
            }
        }

        throw new InvalidOperationException($"no folder above {AppContext.BaseDirectory} contains OrleansGeo.sln");
    }
}
