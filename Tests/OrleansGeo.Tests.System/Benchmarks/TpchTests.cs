using System.Globalization;
using OrleansGeo.Benchmarks;
using OrleansGeo.Benchmarks.Peers;
using OrleansGeo.Benchmarks.Peers.Tpch;

namespace OrleansGeo.Tests.Benchmarks;

/// <summary>The options, the data and the checks of <c>./geo bench peers --only tpch</c>.</summary>
public sealed class TpchTests
{
    [Theory]
    [InlineData("--only tpch", "0.1 3 1")]
    [InlineData("--only tpch --tpch-scale 1 --tpch-runs 5 --rounds 2", "1 5 2")]
    [InlineData("--only tpch --tpch-scale 0.0001", null)]
    [InlineData("--only tpch --tpch-runs 0", null)]
    [InlineData("--only tpch --tpch-files /no/such/folder", null)]
    [InlineData("--only tpch,etcd", null)]
    public void Options_have_defaults_or_are_refused(string args, string? expected) => Assert.Equal(
        expected,
        PeerOptions.Parse(args.Split(' '), TextWriter.Null) is { RunsTpch: true, Tpch: var tpch, Rounds: var rounds }
            ? string.Create(CultureInfo.InvariantCulture, $"{tpch.Scale} {tpch.Runs} {rounds}")
            : null);

    [Fact]
    public void Data_is_the_same_each_time_and_each_line_has_its_offer()
    {
        var size = new TpchOptions(0.001m);
        var tables = new TpchData(size).Tables.ToDictionary(static table => table.Name, static table => table.Lines.ToList());
        Assert.All(new TpchData(size).Tables, table => Assert.Equal(tables[table.Name], table.Lines));

        var offers = tables["partsupp"].Select(static line => string.Join(' ', line.Split('\t')[..2])).ToHashSet();
        Assert.Equal(4 * size.Parts, offers.Count);
        Assert.All(tables["lineitem"], line => Assert.Contains(string.Join(' ', line.Split('\t')[2..4]), offers));
        Assert.Equal(22, TpchScripts.Queries(size).Length);
    }

    [Theory]
    [InlineData("1|2.50", null, null)]
    [InlineData("1|2.5", null, "Q1 differs in row 1: 1|2.5 on OrleansGeo, 1|2.50 on PostgreSQL")]
    [InlineData(null, null, "Q1 differs in row 1: none on OrleansGeo, 1|2.50 on PostgreSQL")]
    [InlineData(null, "53200 too large", "Q1 fails on OrleansGeo: 53200 too large")]
    public void Report_fails_after_its_table_unless_the_results_are_equal(string? row, string? error, string? fault)
    {
        var report = new TpchReport(new());
        var empty = new TpchAnswer([], null, 10);
        report.Add(new(PeerInterface.OrleansGeo, 1) { Answers = { (1, new(row is null ? [] : [row], error, 30)), (2, empty) } });
        report.Add(new(PeerInterface.PostgreSql, 1) { Answers = { (1, new(["1|2.50"], null, 10)), (2, empty) } });
        using var output = new StringWriter();

        var failure = Record.Exception(() => report.Write(output));
        Assert.Equal(fault, failure is null ? null : Assert.IsType<BenchFailedException>(failure).Message);
        Assert.Contains(fault is null ? "| median | | | | 2.0 |\n| maximum | | | | 3.0 |" : "| Q1 | failed |", output.ToString());
    }
}
