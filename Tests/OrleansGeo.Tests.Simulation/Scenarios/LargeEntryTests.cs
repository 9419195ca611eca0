using OrleansGeo.Consensus;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>No request makes a log entry that its range cannot replicate, and no such entry stops a range.</summary>
public sealed class LargeEntryTests
{
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(60));
    private static readonly TableRef s_documents = new("geo", "documents");
    private static readonly string s_text = new('v', 1_000_000);
    private readonly ScenarioHost _host = new(810_001, syncMicros: 200);

    [Fact]
    [ShowsPlantedBug(LogEntryLimit.BugHasNoLimit, "Expected: transaction-too-large")]
    public void Patches_count_with_their_whole_rows()
    {
        CreateDocuments(indexes: 0);
        RowWrite[] puts = [.. Enumerable.Range(0, 18).Select(static i => ScenarioHost.Put($"k{i}", s_text))];
        Assert.All(puts, put => Ok(_host.Ask(1, store => store.WriteRowAsync(s_documents, put, s_patient, default))));
        AssertIsRefused(
            [.. puts.Select(static put => new RowWrite(WriteKind.Merge, put.Key, [new("n0", Datum.FromInt64(1))], Precondition.None))]);
        Assert.True(Ok(_host.Read(1, s_documents, "k0")).Row["n0"].IsNull);
    }

    [Fact]
    public void Index_entries_count_and_are_not_sent()
    {
        CreateDocuments(indexes: 9);
        var before = _host.Cluster.Net.SentBytes;
        AssertIsRefused([ScenarioHost.Put("k0", s_text), ScenarioHost.Put("k1", s_text)]);

        // The request itself travels once, to the region of its rows.
        Assert.InRange(_host.Cluster.Net.SentBytes - before, 2 * s_text.Length, 3 * s_text.Length);
        Assert.Equal("row-not-found", _host.Read(1, s_documents, "k0").Error?.Code);
    }

    [Fact]
    public void Refusal_computes_no_index_entries_beyond_the_limit()
    {
        CreateDocuments(indexes: 9);
        var (few, many) = (AllocatedForRefusal(rows: 2), AllocatedForRefusal(rows: 12));

        // A further row is copied on its way. Its nine entries would be computed twice.
        Assert.InRange((many - few) / 10, 0, 18 * s_text.Length);

        long AllocatedForRefusal(int rows)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            AssertIsRefused([.. Enumerable.Range(0, rows).Select(static i => ScenarioHost.Put($"k{i}", s_text))]);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [Fact]
    [ShowsPlantedBug(CommitWatch.BugKeepsLeading, "the range accepts no write")]
    public void A_leader_whose_entry_never_arrives_is_replaced()
    {
        var leader = _host.LeaseholderOf(ScenarioHost.Zonal);
        LoseLargeEntries();
        Assert.False(_host.Write(leader.Value, ScenarioHost.Zonal, "large", new('v', 200_000), new(TimeSpan.FromSeconds(1))).IsOk);
        Assert.True(_host.Write(4, ScenarioHost.Zonal, "small", "v", new(TimeSpan.FromSeconds(30))).IsOk, "the range accepts no write");
    }

    [Fact]
    public void A_leader_that_cannot_be_replaced_keeps_serving_reads()
    {
        Ok(_host.Write(4, ScenarioHost.Zonal, "k", "v"));
        var leader = _host.LeaseholderOf(ScenarioHost.Zonal);
        _host.Crash([ScenarioHost.NodesOf(ScenarioHost.Home).First(node => node != leader)]);
        LoseLargeEntries();
        Assert.False(_host.Write(leader.Value, ScenarioHost.Zonal, "large", new('v', 200_000), new(TimeSpan.FromSeconds(25))).IsOk);
        Ok(_host.Read(4, ScenarioHost.Zonal, "k"));
    }

    private void LoseLargeEntries() => _host.Cluster.Net.Delays = static message =>
        message is Message append && append.Entries.Any(static entry => entry.Payload.Length > 100_000) ? 3_600_000_000 : 0;

    private void CreateDocuments(int indexes)
    {
        string[] numbers = [.. Enumerable.Range(0, 9).Select(static i => $"n{i}")];
        var columns = numbers.Select(static name => new ColumnSpec(name, DatumType.Int64));
        TableSpec spec = new(
            s_documents.Table, [new("k", DatumType.String), new("v", DatumType.String), .. columns], ["k"], new TableLocality.Regional())
        {
            Indexes = [.. numbers.Take(indexes).Select(static name => new IndexSpec($"by-{name}", [name]) { Storing = ["v"] })],
        };
        Ok(_host.Ask(1, store => store.CreateTableAsync("geo", spec, s_patient, default)));
    }

    private void AssertIsRefused(RowWrite[] writes)
    {
        var request = new TransactionRequest(
            TransactionIsolation.Serializable, [], [], [.. writes.Select(static write => new TransactionWrite(s_documents.Table, write))]);
        var answer = _host.Ask(4, store => store.TransactAsync("geo", request, s_patient, default));
        Assert.Equal("transaction-too-large", answer.Error?.Code);
        Assert.Equal(GeoErrorKind.TooLarge, answer.Error!.Kind);
        Ok(_host.Write(4, s_documents, "small", "v"));
    }
}
