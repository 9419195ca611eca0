using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Sdk.Samples;

/// <summary>Conditions and counts of typed tables on a real embedded cluster.</summary>
public sealed class QueryTests(EmbeddedFixture cluster) : IClassFixture<EmbeddedFixture>
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Conditions_choose_rows_of_scans_counts_and_transactions()
    {
        var database = cluster.Database(cluster.AwayStore);
        var members = await database.EnsureTableAsync<Member>("members", cancellation: Cancellation);
        await members.PutAsync(new("a", "ann@x.org", new("Oslo", 3)), cancellation: Cancellation);
        await members.PutAsync(new("b", "bob@x.org", new("Rome", 12)), cancellation: Cancellation);
        await members.PutAsync(new("c", null, null), cancellation: Cancellation);
        var cancellation = Cancellation;

        var query = new ScanQuery<Member>().Where(member => member.Email == null || member.Address!.City == "Oslo");
        var exactly = await members.CountAsync(query, cancellation: cancellation);
        var about = await members.EstimateCountAsync(cancellation: cancellation);
        await database.EnsureIndexAsync("members", new("byEmail", [IndexSpec.Lower("email")], Unique: true), cancellation);

        Assert.Equal((2, 3), (exactly, about));
        Assert.Equal(["a", "c"], await members.Scan(query).Select(member => member.Id).ToArrayAsync(Cancellation));
        Assert.Equal(1, await members.CountAsync(new() { Index = "byEmail", Prefix = "BOB@x.org" }, cancellation: Cancellation));
        await Assert.ThrowsAsync<GeoRequestException>(() => members.EstimateCountAsync(query, Cancellation));
        await RequireAsync("b");
        await Assert.ThrowsAsync<GeoConditionException>(() => RequireAsync("a"));

        Task RequireAsync(string id) => database.TransactAsync(
            t => t.Require(members, id, c => c.IsNotNull(member => member.Address, "city")
                .And(c.Compare(member => member.Address, ["number"], ScanOperator.Greater, 5))),
            cancellation: Cancellation);
    }

    [Fact]
    public async Task Count_continues_until_it_has_the_total()
    {
        await cluster.Database(cluster.HomeStore).EnsureTableAsync<City>("counted", cancellation: Cancellation);
        var store = ScriptedStore.Over(cluster.HomeStore);
        var cities = cluster.Database(store.Store).Table<City>("counted");
        await cities.CheckAsync(Cancellation);
        store.Answer(new RowCount(5, "next")).Answer(new RowCount(8, null));
        Assert.Equal(8, await cities.CountAsync(cancellation: Cancellation));
    }

    private sealed record Address(string City, int Number);

    private sealed record Member(string Id, string? Email, Address? Address);
}
