using System.Globalization;
using System.Xml.Linq;
using OrleansGeo.Benchmarks.Peers;

namespace OrleansGeo.Tests.Benchmarks;

/// <summary>The options, the table and the chart.</summary>
public sealed class PeerReportTests
{
    [Fact]
    public void Table_has_medians_spread_and_ratios_of_the_same_kind_of_interface()
    {
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        PeerReport.Write(Results().Rows, output);
        Assert.Equal(
            [
                "| OrleansGeo | Orleans | put | 64 | 2,000 | 1,000–6,000 | 1.00 | 2.00 | 30 | 40 | 0.50 | 4.00 |  |  |",
                "| OrleansGeo | REST | put | 64 | 900 | 900–900 | 1.00 | 2.00 | 30 | 40 | 3.00 | 1.80 |  |  |",
                "| etcd | gRPC | put | 64 | 4,000 | 4,000–4,000 | 1.00 | 2.00 | 30 | 40 |  |  |  |  |",
                "| etcd | JSON | put | 64 | 300 | 300–300 | 1.00 | 2.00 | 30 | 40 |  |  |  |  |",
                "| PostgreSQL | Npgsql | put | 64 | 500 | 400–600 | 1.00 | 2.00 | 30 | 40 |  |  |  |  |",
            ],
            output.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries).Skip(2));
    }

    [Fact]
    public void Ratio_is_empty_if_the_other_system_was_not_measured()
    {
        var results = new PeerResults();
        results.Add(PeerInterface.All[0], [Result(1_000)]);
        Assert.Null(PeerResults.Ratio(results.Rows, results.Rows[0], PeerInterface.Etcd));
    }

    [Fact]
    public void Chart_has_a_bar_for_each_interface_and_no_script()
    {
        var chart = PeerChart.Create(Results().Rows);
        XNamespace svg = "http://www.w3.org/2000/svg";
        Assert.Empty(chart.Descendants(svg + "script"));
        var widths = chart.Descendants(svg + "rect").Skip(3).Select(static bar => (int)bar.Attribute("width")!).ToList();
        Assert.Equal(5, widths.Count);
        Assert.Equal(widths.Max(), widths[2]); // etcd over gRPC has the most.
        Assert.Equal(widths[2], widths[0] * 2);
        Assert.Contains(chart.Descendants(svg + "text"), static text => text.Value == "4,000");
    }

    [Theory]
    [InlineData("--only etcd", "grpc json")]
    [InlineData("--only orleansgeo,rest,put", "rest")]
    [InlineData("--only get,mix", "orleans tls rest grpc json npgsql")]
    [InlineData("--only sql", "rest npgsql")]
    [InlineData("--only mysql", null)]
    [InlineData("--only etcd,rest", null)]
    [InlineData("--rounds 0", null)]
    [InlineData("--seconds", null)]
    [InlineData("--ranges 5", null)]
    [InlineData("--rows 10 --clients 11", null)]
    [InlineData("--plot /missing/chart.svg", null)]
    public void Options_select_interfaces_or_are_refused(string args, string? expected)
    {
        using var error = new StringWriter(CultureInfo.InvariantCulture);
        var options = PeerOptions.Parse(args.Split(' '), error);
        Assert.Equal(expected, options is null ? null : string.Join(' ', options.Interfaces.Select(static one => one.Word)));
        Assert.Equal(expected is null, error.ToString().Length > 0);
    }

    private static PeerResults Results()
    {
        var results = new PeerResults();
        double[][] all = [[1_000, 6_000, 2_000], [900], [4_000], [300], [400, 600]];
        foreach (var (one, rounds) in PeerInterface.All.Where(static one => !one.HasTls).Zip(all))
        {
            results.Add(one, rounds.Select(Result));
        }

        return results;
    }

    private static PeerResult Result(double perSecond) => new("put", 64, perSecond, 1, 2, 30, 40);
}
