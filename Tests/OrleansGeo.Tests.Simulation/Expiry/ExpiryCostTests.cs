using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Expiry.ExpiryStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Expiry;

/// <summary>Expiry causes no needless conflicts, round trips or timeouts.</summary>
public sealed class ExpiryCostTests
{
    [Theory]
    [InlineData("x", null)]
    [InlineData("y", "transaction-conflict")]
    public void A_commit_depends_only_on_the_life_of_rows_in_the_page(string value, string? error)
    {
        var story = new ExpiryStory("regional", isIndexed: false, AtUntil);
        story.WriteAll([Row("a", "y", story.NowMs + 1_500), Row("b", "x", null), Row("c", "x", story.NowMs + 1_500)]);
        var step = story.Begin();
        var scan = All with { Where = [new("v", ScanOperator.Equal, Datum.FromString(value))], Limit = 1 };
        Ok(step(new TransactionStep.Scan(Table.Table, scan)));
        Ok(step(new TransactionStep.Write([new(Table.Table, Row("d", "x", null))])));
        story.Host.RunFor(1_500);
        Assert.Equal(error, step(new TransactionStep.Commit()).Error?.Code);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void A_strong_page_of_a_global_table_removes_one_batch(bool isIndexed, bool isDescending)
    {
        var story = WithExpiredRows(isIndexed);
        var scan = All with { Index = isIndexed ? ByValue.Name : null, Descending = isDescending };
        var pages = new List<string[]>();
        do
        {
            var page = Ok(story.Host.Ask(7, store => store.ScanAsync(Table, scan, ReadBound.Strong, Patient, default)));
            pages.Add(KeysOf(page));
            scan = scan with { PageToken = page.Next };
        }
        while (scan.PageToken is not null);
        Assert.Equal(3, pages.Count);
        Assert.Equal(Enumerable.Range(0, 250).Select(i => $"r{i * 3:D3}"), pages.SelectMany(keys => keys).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void A_strong_count_of_a_global_table_removes_one_batch_per_request()
    {
        var story = WithExpiredRows(isIndexed: false);
        var (count, requests) = (new RowCount(0, null), 0);
        do
        {
            var scan = All with { PageToken = count.Next };
            count = Ok(story.Host.Ask(7, store => store.CountRowsAsync(Table, scan, ReadBound.Strong, Patient, default)));
            requests++;
        }
        while (count.Next is not null);
        Assert.Equal((250, 3), (count.Rows, requests));
    }

    [Fact]
    public void A_transaction_that_reads_a_global_table_stays_in_its_region()
    {
        var story = new ExpiryStory("global", isIndexed: false, AtUntil);
        Ok(story.Write(Row("a", "x", null)));
        story.Host.RunFor(2_000);
        for (var i = 0; i < 10; i++)
        {
            story.Host.Begin(() => story.Host.StoreOf(new(1))!.WriteRowAsync(Table, Row("b", "x", null), Patient, default));
            story.Host.RunFor(100);
            var read = story.Transact(Transaction("a"), 7);
            Assert.NotNull(Ok(read).Reads[0]);
            Assert.Empty(read.Meta.WanPath);
        }
    }

    [Fact]
    public void Transactions_that_read_an_expiring_row_share_a_hot_counter()
    {
        var story = new ExpiryStory("regional", isIndexed: false, AtUntil);
        var counters = Table with { Table = "counters" };
        var spec = new TableSpec(
            counters.Table, [new("k", DatumType.String), new("n", DatumType.Int64)], ["k"], new TableLocality.Regional());
        Ok(story.Host.Ask(1, store => store.CreateTableAsync(Table.Database, spec, Patient, default)));
        Ok(story.Host.Ask(1, store => store.WriteRowAsync(counters, Number(WriteKind.Put, "c", 0), Patient, default)));
        Ok(story.Write(Row("a", "x", null)));
        var request = Transaction("a") with { Writes = [new(counters.Table, Number(WriteKind.Increment, "c"))] };
        var (results, europe) = (new List<GeoResult<TransactionResult>>(), story.Host.StoreOf(new(7))!);
        for (var i = 0; i < 24; i++)
        {
            story.Host.Begin(async () => results.Add(await europe.TransactAsync(Table.Database, request, RequestOptions.Default, default)));
        }

        story.Host.RunUntil(() => results.Count == 24, 40_000, "a transaction has no answer");
        Assert.All(results, result => Assert.NotNull(Ok(result).Reads[0]));
        Assert.Equal(24, Ok(story.Host.Read(1, counters, "c")).Row["n"].AsInt64());
    }

    // Two of three rows are expired.
    private static ExpiryStory WithExpiredRows(bool isIndexed)
    {
        var story = new ExpiryStory("global", isIndexed, expiry: null);
        story.WriteAll(Enumerable.Range(0, 750).Select(i => Row($"r{i:D3}", $"v{i}", i % 3 > 0 ? story.NowMs : null)));
        story.SetExpiry(AtUntil);
        return story;
    }
}
