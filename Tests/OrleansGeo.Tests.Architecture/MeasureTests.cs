namespace OrleansGeo.Tests.Architecture;

public sealed class MeasureTests
{
    /// <summary>Files that may be longer, with the reason.</summary>
    private static readonly Dictionary<string, string> s_longFiles = [];

    /// <summary>Types that may be longer, with their own limits.</summary>
    private static readonly Dictionary<string, int> s_longTypes = new()
    {
        // One state machine, whose rules all read the same term, log and configuration. Transcripts test it as a whole.
        ["OrleansGeo.Consensus.Replica"] = 2_600,

        // Each implements or tests every operation of IGeoStore.
        ["OrleansGeo.Testing.Fixtures.GeoStoreConformance"] = 2_400,
        ["OrleansGeo.Testing.Fixtures.ModelGeoStore"] = 1_400,
    };

    private static IReadOnlyList<TextFile> Sources => Repository.Current.Sources;

    [Fact]
    public void Files_are_short_enough() =>
        Expect.Nothing(Sources.Where(file => !s_longFiles.ContainsKey(file.Path)).SelectMany(Measures.LongFile));

    [Fact]
    public void Exceptions_for_long_files_are_needed_and_have_a_reason() =>
        Expect.Nothing(s_longFiles
            .Where(entry => entry.Value.Length < 20 || !Sources.Any(file => file.Path == entry.Key && Measures.LongFile(file).Any()))
            .Select(entry => $"{entry.Key} needs no exception, or the exception needs a reason"));

    [Fact]
    public void Types_are_short_enough_with_all_their_files()
    {
        var types = Measures.LongTypes(Sources);
        Expect.Nothing(types.Where(type => type.Value > s_longTypes.GetValueOrDefault(type.Key))
            .Select(type => $"{type.Key} has {type.Value} lines; divide it by its state"));
        Expect.Nothing(s_longTypes.Keys.Except(types.Keys).Select(name => $"{name} needs no exception"));
    }

    [Theory]
    [InlineData("Grains/A/B.cs", 1)]
    [InlineData("Grains/Other/B.cs", 0)]
    public void The_files_of_a_partial_type_count_together(string second, int findings)
    {
        var text = "internal sealed partial class C\n" + new string('\n', 500);
        Assert.Equal(findings, Measures.LongTypes([new("Grains/A/A.cs", text), new(second, text)]).Count);
    }

    [Fact]
    public void Lines_are_short_enough() =>
        Expect.Nothing(Sources.Append(new("geo", Repository.Current.Read("geo"))).SelectMany(Measures.LongLines));

    [Fact]
    public void Type_names_are_specific() => Expect.Nothing(Sources.SelectMany(Measures.EmptyNames));

    [Fact]
    public void No_code_is_commented_out() => Expect.Nothing(Sources.SelectMany(Measures.CommentedOutCode));

    [Fact]
    public void Using_directives_are_sorted() => Expect.Nothing(Sources.SelectMany(Measures.UnsortedUsings));

    [Theory]
    [InlineData("using System.Text;\nusing Orleans;\nusing Orleans.Hosting;\nusing OrleansGeo;\n", 0)]
    [InlineData("using Orleans;\nusing System.Text;\n", 1)]
    [InlineData("using Xunit;\nusing Orleans;\n", 1)]
    [InlineData("using Xunit;\nusing static Orleans.A;\nusing B = Orleans.B;\n", 0)]
    [InlineData("using static Orleans.A;\nusing Xunit;\n", 1)]
    [InlineData("using static Orleans.B;\nusing static Orleans.A;\n", 1)]
    [InlineData("using B = Orleans.B;\nusing static Orleans.A;\n", 1)]
    public void Unsorted_using_directives_are_reported(string text, int findings) =>
        Assert.Equal(findings, Measures.UnsortedUsings(Sample(text)).Count());

    [Fact]
    public void The_membership_register_decides_without_waiting() =>
        Expect.Nothing(Sources
            .Where(file => file.Path.StartsWith("Silo/OrleansGeo.Membership/Register/", StringComparison.Ordinal))
            .SelectMany(Measures.Waits));

    [Theory]
    [InlineData("Task Ask();", 1)]
    [InlineData("await it;", 1)]
    [InlineData("TimeProvider time", 1)]
    [InlineData("// a Task of its own", 0)]
    [InlineData("var asked = Tasked();", 0)]
    public void Waiting_is_reported(string line, int findings) =>
        Assert.Equal(findings, Measures.Waits(Sample(line)).Count());

    [Theory]
    [InlineData(500, 0)]
    [InlineData(501, 1)]
    public void A_file_of_more_than_500_lines_is_reported(int lines, int findings) =>
        Assert.Equal(findings, Measures.LongFile(Sample(string.Concat(Enumerable.Repeat("x\n", lines)))).Count());

    [Theory]
    [InlineData(140, 0)]
    [InlineData(141, 1)]
    public void A_line_of_more_than_140_columns_is_reported(int columns, int findings) =>
        Assert.Equal(findings, Measures.LongLines(Sample("\n" + new string('x', columns) + "\n")).Count());

    [Theory]
    [InlineData("public static class KeyHelper { }", "KeyHelper")]
    [InlineData("sealed record struct LeaseManager(int A);", "LeaseManager")]
    [InlineData("    internal enum Utils { X }", "Utils")]
    public void An_unspecific_type_name_is_reported(string text, string name) => Expect.One(Measures.EmptyNames(Sample(text)), name);

    [Theory]
    [InlineData("public sealed class ManagerialAccount { }")]
    [InlineData("class A { void F<T>() where T : class { } string Helper => \"class Helper\"; }")]
    public void Other_names_are_not_reported(string text) => Expect.Nothing(Measures.EmptyNames(Sample(text)));

    [Theory]
    [InlineData("// var x = Compute(1);")]
    [InlineData("// x.Count += 2;")]
    [InlineData("//    return null;")]
    [InlineData("// await store.SaveAsync(value);")]
    [InlineData("// if (x > 1)")]
    [InlineData("// }")]
    [InlineData("// private readonly int _x;")]
    public void Code_in_a_comment_is_reported(string text) => Assert.Single(Measures.CommentedOutCode(Sample(text)));

    [Theory]
    [InlineData("// A vote that is not durable can be cast twice;")]
    [InlineData("// the leader counts itself (Raft §5.2), so three voters need two;")]
    [InlineData("// if the lease ends, the read is refused;")]
    [InlineData("// return to the old leader, if it lives;")]
    [InlineData("/// <code>x.Run();</code>")]
    public void Prose_in_a_comment_is_not_reported(string text) => Expect.Nothing(Measures.CommentedOutCode(Sample(text)));

    private static TextFile Sample(string text) => new("S.cs", text);
}
