using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Sdk.Samples;

/// <summary>The SQL of docs/sdk.md.</summary>
public sealed class SqlScriptTests(EmbeddedFixture cluster) : IClassFixture<EmbeddedFixture>
{
    [Fact]
    public async Task Statements_of_the_page_create_and_change_a_table()
    {
        var (shop, cancellation) = (cluster.Database(cluster.HomeStore), TestContext.Current.CancellationToken);
        var (name, wait) = ("tea", TimeSpan.FromMinutes(3));

        await shop.ExecuteScriptAsync("CREATE TABLE brews (id serial PRIMARY KEY, name text, wait interval)", cancellation: cancellation);
        QueryRows<int> ids = await shop.QueryAsync<int>(
            $"INSERT INTO brews (name, wait) VALUES ({name}, {wait}) RETURNING id", cancellation: cancellation);
        SqlDone done = await shop.ExecuteAsync($"UPDATE brews SET wait = wait * 2 WHERE id = {ids[0]}", cancellation: cancellation);
        Console.WriteLine($"{done.RowsChanged} changed, in {done.Meta.RoundTrips} round trips");

        Assert.Equal([wait * 2], await shop.QueryAsync<TimeSpan>($"SELECT wait FROM brews", cancellation: cancellation));
        Assert.Single((await shop.ExecuteScriptAsync("DROP TABLE IF EXISTS gone", cancellation: cancellation)).Notices);
    }
}
