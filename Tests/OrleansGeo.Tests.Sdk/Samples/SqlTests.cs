using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Sdk.Samples;

/// <summary>The code of docs/sql.md.</summary>
public sealed class SqlTests(EmbeddedFixture cluster) : IClassFixture<EmbeddedFixture>
{
    [Fact]
    public async Task Query_of_the_page_sums_the_sales()
    {
        var (cafe, least, cancellation) = (cluster.Database(cluster.HomeStore), 2, TestContext.Current.CancellationToken);
        var sales = await cafe.EnsureTableAsync<Sale>("sales", cancellation: cancellation);
        foreach (var cups in new[] { 1, 2, 3 })
        {
            await sales.PutAsync(new(cups, "tea", cups), cancellation: cancellation);
        }

        QueryRows<Total> totals = await cafe.QueryAsync<Total>(
            $"SELECT drink, sum(cups) AS cups FROM sales WHERE cups >= {least} GROUP BY drink", cancellation: cancellation);
        Assert.Equal([new("tea", 5)], totals);
    }

    private sealed record Sale(int Id, string Drink, int Cups);

    private sealed record Total(string Drink, long Cups);
}
