using OrleansGeo.Benchmarks;

namespace OrleansGeo.Tests.Benchmarks;

/// <summary>The command <c>./geo bench scale</c>.</summary>
[Long]
public sealed class ScaleBenchTests : IDisposable
{
    private readonly string _folder = Path.Combine(PostgresServer.Temporary, $"geo-scale-{Guid.NewGuid():N}");

    public void Dispose()
    {
        if (Directory.Exists(_folder))
        {
            Directory.Delete(_folder, recursive: true);
        }
    }

    [Fact]
    public async Task Table_has_a_line_for_each_number_of_ranges_and_one_for_much_data()
    {
        using var bench = new BenchProcess(
            typeof(ScaleBench), "scale", "--ranges", "4,30", "--rows", "1000", "--large-rows", "3000", "--clients", "4", "--seconds", "1",
            "--warmup", "1", "--cache-mb", "1", "--dir", _folder);
        Assert.True(await bench.EndAsync() == 0, bench.Output);
        string[][] lines =
        [
            .. bench.Output.Split('\n').Where(static line => line.StartsWith("| ", StringComparison.Ordinal)).Skip(1)
                .Select(static line => line.Split('|', StringSplitOptions.TrimEntries)[1..^1]),
        ];
        Assert.Equal([("4", "1"), ("30", "1"), ("4", "3")], lines.Select(static line => (line[0], line[1])));
        Assert.All(lines, static line => Assert.DoesNotContain("0", new[] { line[2], line[6], line[10] }));
        Assert.False(Directory.Exists(_folder));
    }
}
