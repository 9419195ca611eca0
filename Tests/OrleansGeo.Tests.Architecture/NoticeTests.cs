using System.Text.Json;

namespace OrleansGeo.Tests.Architecture;

/// <summary>The third-party notices name the packages that the tools and the image contain.</summary>
public sealed class NoticeTests
{
    private const string Page = "THIRD-PARTY-NOTICES.md";

    // They run only in the compiler.
    private static readonly string[] s_analyzers = ["Meziantou.Analyzer", "Roslynator.Analyzers"];

    private static string[] Shipped =>
    [
        .. Repository.Current.Projects.Where(project => project.Xml.Descendants("PackAsTool").Any())
            .SelectMany(PackagesOf).Except(s_analyzers),
    ];

    // The names in the first column of a table.
    private static string[] Listed =>
    [
        .. Repository.Current.Read(Page).Split('\n').Where(line => line.StartsWith("| `", StringComparison.Ordinal))
            .SelectMany(line => line.Split('|')[1].Split(',')).Select(name => name.Trim(' ', '`')),
    ];

    [Fact]
    public void Every_package_of_a_shipped_program_has_a_notice()
    {
        var listed = Listed;
        Expect.Nothing(Shipped.Where(package => !listed.Any(name => Covers(name, package))).Select(package => $"{Page} lacks {package}"));
    }

    [Fact]
    public void Every_notice_names_a_package_of_a_shipped_program()
    {
        var shipped = Shipped;
        Expect.Nothing(Listed.Where(name => !shipped.Any(package => Covers(name, package))).Select(name => $"no program has {name}"));
    }

    private static bool Covers(string name, string package) =>
        name is [.. var start, '*'] ? package.StartsWith(start, StringComparison.Ordinal) : name == package;

    private static IEnumerable<string> PackagesOf(ProjectFile project) =>
        JsonElement.Parse(Repository.Current.Read($"{project.Folder}/packages.lock.json")).GetProperty("dependencies").EnumerateObject()
            .SelectMany(framework => framework.Value.EnumerateObject())
            .Where(package => package.Value.GetProperty("type").GetString() != "Project").Select(package => package.Name);
}
