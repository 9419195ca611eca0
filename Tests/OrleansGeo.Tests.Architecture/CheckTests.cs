using OrleansGeo.TestRunner;

namespace OrleansGeo.Tests.Architecture;

/// <summary>The tests that <c>./geo check</c> chooses for a change.</summary>
public sealed class CheckTests
{
    private const string Common = "OrleansGeo.Tests.Sql.CommonTests";
    private const string Rare = "OrleansGeo.Tests.Sql.RareTests";
    private const string Slow = "OrleansGeo.Tests.Sql.SlowTests";
    private const string Other = "OrleansGeo.Tests.Api.OtherTests";
    private const string Added = "OrleansGeo.Tests.Sql.AddedTests";

    private static readonly CoverageMap s_map = CoverageMap.Of(
        [new(Common, 1, [0, 2]), new(Rare, 2, [0, 1]), new(Slow, 100, [0]), new(Other, 1, [3])],
        ["Grains/P/A/One.cs", "Grains/P/A/One.cs", "Grains/P/A/Two.cs", "Grains/P/B/Three.cs", "Grains/P/B/Untested.cs"]);

    [Theory]
    [InlineData("Grains/P/A/One.cs", Rare, Common, Slow)]
    [InlineData("Grains/P/A/Two.cs", Common)]
    [InlineData("Grains/P/A/One.cs Grains/P/B/Three.cs", Rare, Other, Common, Slow)]
    [InlineData("Grains/P/B/New.cs", Other, Common, Rare, Slow)]
    [InlineData("Grains/P/A/Two.cs Tests/T/SlowTests.cs", Slow, Common)]
    [InlineData("README.md")]
    public void The_classes_that_reach_rare_branches_of_the_changed_files_come_first(string files, params string[] classes) =>
        Assert.Equal(classes, Plan(("Tests/T/SlowTests.cs", Slow)).Affected(files.Split(' ')));

    [Fact]
    public void A_class_that_is_newer_than_the_map_runs_after_every_change_of_code() =>
        Assert.Equal([Rare, Added, Common, Slow], Plan(("Tests/T/AddedTests.cs", Added)).Affected(["Grains/P/A/One.cs"]));

    [Fact]
    public void A_fast_test_of_the_long_tier_is_chosen_without_the_slow_ones_of_its_class()
    {
        var map = CoverageMap.Of([new(Common, 1, [0]), new($"{Rare}/Fast", 1, [0, 1]), new($"{Rare}/Slow", 60, [0, 1])], ["A.cs", "A.cs"]);

        Assert.Equal(
            ["/*/OrleansGeo.Tests.Sql/RareTests/Fast", "/*/OrleansGeo.Tests.Sql/CommonTests/*/[Tier!=long]"],
            map.GroupsOf("A.cs").Select(TestGroup.QueryOf));
    }

    [Theory]
    [InlineData(12, Rare, Common)]
    [InlineData(20, Rare, Other, Common)]
    [InlineData(120, Rare, Slow, Other, Common)]
    public void Classes_that_do_not_fit_into_the_time_are_left_out(int seconds, params string[] classes) =>
        Assert.Equal(classes, Plan().Fit([Rare, Slow, Other, Common], seconds));

    [Theory]
    [InlineData("namespace N.M;\n\n/// <summary>S.</summary>\npublic sealed partial class ATests : B\n", "N.M.ATests")]
    [InlineData("namespace N.M;\n\n[Long]\npublic sealed class ATests\n", null)]
    [InlineData("namespace N.M;\n\npublic abstract class ATests\n", null)]
    public void The_class_of_a_test_file_is_found(string text, string? name) =>
        Assert.Equal(name, CheckRun.TestFiles(new Dictionary<string, string> { ["T/ATests.cs"] = text }).Values.SingleOrDefault());

    [Theory]
    [InlineData("docs/limits.md", "Page.cs")]
    [InlineData("Tests/T/Sql/Scripts/views.txt", "Script.cs")]
    [InlineData("Tests/T/Sql/Scripts/Runner.cs", null)]
    public void A_changed_page_or_script_selects_the_tests_that_name_it(string file, string? reader)
    {
        var sources = new Dictionary<string, string> { ["Page.cs"] = "Read(\"docs/limits.md\")", ["Script.cs"] = "In(\"Sql/Scripts\")" };
        Assert.Equal(reader, CheckRun.ReadersOf(file, sources).SingleOrDefault());
    }

    [Fact]
    public void The_recorded_map_knows_nearly_all_test_classes()
    {
        var classes = TestFiles().Values.ToList();
        var unknown = classes.Except(CoverageMap.Load().Groups.Keys).Count();
        Assert.True(unknown <= classes.Count / 5, $"the map lacks {unknown} of {classes.Count} classes; run './geo check --record'");
    }

    [Fact]
    public void The_name_of_each_test_class_begins_with_its_project() => Expect.Nothing(TestFiles()
        .Where(static file => TestGroup.ProjectOf(file.Value) != file.Key.Split('/')[1])
        .Select(static file => $"{file.Key} needs a namespace of its project"));

    [Fact]
    public void The_query_of_a_class_selects_its_tests_in_xunit()
    {
        var filter = Xunit.Runner.Common.QueryFilterParser.Parse(TestGroup.QueryOf(typeof(CheckTests).FullName!));
        Assert.True(filter.Filter(TestGroup.ProjectOf(typeof(CheckTests).FullName!), TestContext.Current.TestCase!));
    }

    private static Dictionary<string, string> TestFiles() =>
        CheckRun.TestFiles(CheckPlan.Projects.SelectMany(Checkout.SourcesOf).ToDictionary(static path => path, SourceTree.Read));

    private static CheckPlan Plan(params (string Path, string Class)[] testFiles) => new(s_map, testFiles.ToDictionary());
}
