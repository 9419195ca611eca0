using OrleansGeo.Hosting;
using OrleansGeo.Sql;
using OrleansGeo.Tests.Engine;

namespace OrleansGeo.Tests.Api.Sql;

/// <summary>Tests DDL on clusters that have too few zones for any survival goal, as in development.</summary>
public sealed class SmallClusterTests
{
    [Theory]
    [InlineData("a")]
    [InlineData("ab")]
    [InlineData("aab")]
    public async Task A_change_of_a_locality_ends_without_other_zones(string zones)
    {
        using var cluster = await VirtualCluster.StartAsync(
            new WanTopology([.. zones.Select(static (zone, i) => new WanNode(new(i + 1), "us-east1", $"us-east1-{zone}"))], []));
        await RunAsync("postgres", "CREATE DATABASE app");
        await RunAsync("app", "CREATE TABLE drinks (id text PRIMARY KEY)");
        await RunAsync("app", "ALTER TABLE drinks SET LOCALITY REGIONAL BY ROW");
        Assert.Equal("us-east1", (await RunAsync("app", "INSERT INTO drinks VALUES ('tea') RETURNING region")).Rows[0][0].AsString());

        async Task<SqlResult> RunAsync(string database, string sql)
        {
            var answer = await cluster.StoreOf(1).ExecuteSqlAsync(
                database, new(sql, []), ReadBound.Strong, new(TimeSpan.FromMinutes(1)), default);
            Assert.Null(answer.Error);
            return answer.Value!.Items[0];
        }
    }
}
