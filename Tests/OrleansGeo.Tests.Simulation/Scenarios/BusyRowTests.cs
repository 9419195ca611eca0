using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Transactions;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Requests for many rows end in a bounded time while other transactions write these rows.</summary>
public sealed class BusyRowTests
{
    private const int Clients = 16;

    // A transaction across an ocean takes about a third of a second.
    private const long EndsWithinMs = 1_500;
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(10));

    private readonly TransactionStory _story = new(33);
    private readonly SteadyTransactions _load;

    public BusyRowTests() => _load = new(_story.Host);

    [Theory]
    [InlineData(1)]
    [InlineData(100)]
    [ShowsPlantedBug("reads.await-later-intents", "the request waited until its deadline", 1)]
    public void Strong_scan_ends_during_steady_transactions(int limit)
    {
        StartLoad();
        for (var i = 0; i < 5; i++)
        {
            EndsInTime(store => store.ScanAsync(
                TransactionStory.Near, new([], null, null, [], false, limit, null), ReadBound.Strong, s_patient, default));
        }

        AssertLoadContinues();
    }

    [Fact]
    public void First_scan_of_an_open_transaction_ends_during_steady_transactions()
    {
        StartLoad();
        var begun = Ok(_story.Host.Ask(2, store => store.BeginTransactionAsync("geo", new(), s_patient, default)));
        var scan = new TransactionStep.Scan("near", new([], null, null, [], false, 100, null));
        EndsInTime(store => store.StepTransactionAsync("geo", begun.Id, scan, s_patient, default));
        AssertLoadContinues();
    }

    [Fact]
    public void Index_build_ends_during_steady_transactions()
    {
        StartLoad();
        var begun = Ok(_story.Host.Ask(
            1, store => store.WorkOnIndexAsync(TransactionStory.Near, new IndexWork.Add(new("by-v", ["v"])), s_patient, default)));
        _story.Host.RunUntil(
            () => Ok(_story.Host.Ask(1, store => store.GetOperationAsync(begun.Id, s_patient, default))).Ended is not null,
            15_000,
            "the index is not built");
        AssertLoadContinues();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ShowsPlantedBug("transactions.one-queue", "Code = outcome-unknown", true)]
    public void Transaction_over_busy_rows_ends_during_steady_transactions(bool writes)
    {
        StartLoad();
        var keys = Enumerable.Range(0, Clients).Select(SteadyTransactions.KeyOf);
        TransactionRequest request = writes
            ? new(TransactionIsolation.Serializable, [], [], [.. keys.Select(key => TransactionStory.Add(TransactionStory.Near, key))])
            : new(TransactionIsolation.Serializable, [.. keys.Select(key => new TransactionRead("near", ScenarioHost.Key(key)))], [], []);
        for (var i = 0; i < 3; i++)
        {
            EndsInTime(store => store.TransactAsync("geo", request, s_patient, default));
        }

        AssertLoadContinues();
    }

    [Fact]
    [ShowsPlantedBug("reads.stay-below-commits", "Expected: 1 Actual: 0")]
    public void Scan_that_waits_for_an_intent_sees_its_commit_despite_clock_skew()
    {
        Ok(_story.Put(1, TransactionStory.Near, "x", 0));
        _story.CommitAhead(count =>
        {
            var page = Ok(_story.Host.Ask(2, store => store.ScanAsync(
                TransactionStory.Near, new([], null, null, [], false, 100, null), ReadBound.Strong, s_patient, default)));
            Assert.Equal(count, page.Rows.Single(static row => row.Key[0].AsString() == "x").Row["v"].AsInt64());
        });
    }

    [Fact]
    public void Scan_that_waits_for_an_intent_sees_its_commit_when_the_range_is_split()
    {
        // The transaction deletes a row. Its commit timestamp comes from a clock that is ahead of the leader's clock.
        Ok(_story.Put(1, TransactionStory.Near, "x", 0));
        var (range, leader) = (_story.Host.RangeOf(TransactionStory.Near), _story.Host.LeaseholderOf(TransactionStory.Near));
        var now = ((IGatewayHost)_story.Host.NodeOf(leader)).Clock;
        var tag = new TransactionTag(new(1, 1), KeyOf("x"), now, new(4));
        _story.Deliver(TransactionStory.Near, new RangeOperation.WriteIntents(tag, now, [KeyWrite.Nothing(KeyOf("x"))], [], null));
        GeoResult<ScanPage>? page = null;
        var scan = new ScanRequest([], null, ScenarioHost.Key("y"), [], false, 100, null);
        _story.Host.Begin(async () => page = await _story.Host.StoreOf(leader)!.ScanAsync(
            TransactionStory.Near, scan, ReadBound.Strong, s_patient, default));
        _story.Host.RunFor(5);
        Assert.True(page is null, "the scan does not wait");

        // The end of the range is split off. Then another row is written, and the scan must wait for these writes when it reads again.
        _story.Deliver(
            TransactionStory.Near,
            new RangeOperation.Split(KeyOf("z"), new(9_000)),
            WriteNothing(1),
            WriteNothing(2),
            new RangeOperation.Finish([], [new(KeyOf("x"), tag.Id, now.AddMillis(500))], []));
        _story.Host.RunUntil(() => page is not null, 10_000, "no answer");
        Assert.Equal(["k"], Ok(page!).Rows.Select(static row => row.Key[0].AsString()));

        Key KeyOf(string key) => TableKeys.Row(range.PartitionId, TableKeys.PrimaryIndex, Datum.FromString(key));

        RangeOperation.Write WriteNothing(byte number)
        {
            ImmutableArray<byte> id = [.. new byte[15], number];
            return new([KeyWrite.Nothing(KeyOf("w"))], id, id, 1_000, false);
        }
    }

    [Theory]
    [InlineData("region")]
    [InlineData("city")]
    [ShowsPlantedBug("transactions.keeps-no-place", "the request waited until its deadline", "city")]
    public void Row_can_change_its_region_or_indexed_column_during_steady_writes(string column)
    {
        var table = new TableRef("geo", "people");
        var spec = new TableSpec(
            table.Table,
            [new("k", DatumType.String), new("v", DatumType.Int64), new("city", DatumType.String)],
            ["k"],
            new TableLocality.RegionalByRow("region"))
        {
            Indexes = [new("by-city", ["city"])],
        };
        Ok(_story.Host.Ask(1, store => store.CreateTableAsync("geo", spec, s_patient, default)));
        _story.Host.RunFor(2_000);
        Ok(_story.Host.Ask(1, store => store.WriteRowAsync(table, TransactionStory.PutOf("k", 0), s_patient, default)));
        var (written, isOver) = (0, false);
        for (var client = 0; client < 4; client++)
        {
            _story.Host.Begin(async () =>
            {
                while (!isOver)
                {
                    var write = TransactionStory.PutOf("k", written) with { Kind = WriteKind.Merge };
                    written += (await _story.Host.StoreOf(new(1))!.WriteRowAsync(table, write, s_patient, default)).IsOk ? 1 : 0;
                    await Task.Delay(TimeSpan.FromMilliseconds(2), _story.Host.Time);
                }
            });
        }

        _story.Host.RunFor(500);
        Assert.True(written > 100, $"{written} writes");
        var change = new RowWrite(
            WriteKind.Merge, ScenarioHost.Key("k"), [new(column, Datum.FromString("europe-west1"))], Precondition.None);
        EndsInTime(store => store.WriteRowAsync(table, change, s_patient, default), ScenarioHost.NodesOf("europe-west1")[0].Value);
        isOver = true;
        var row = Ok(_story.Host.Read(1, table, "k")).Row;
        Assert.Equal("europe-west1", row[column].AsString());
    }

    private void StartLoad()
    {
        _load.Start(Clients, new(1), TransactionStory.Near, TransactionStory.Far);
        _story.Host.RunFor(1_500);
    }

    private void EndsInTime<T>(Func<IGeoStore, Task<GeoResult<T>>> ask, int node = 2)
        where T : class
    {
        var (answer, ms) = _story.Host.Measure(() => _story.Host.Ask(node, ask));
        var isLate = answer.Error?.Kind is GeoErrorKind.DeadlineExceeded or GeoErrorKind.OutcomeUnknown;
        Assert.False(isLate, $"the request waited until its deadline: {answer.Error}");
        Ok(answer);
        Assert.InRange(ms, 0, EndsWithinMs);
    }

    private void AssertLoadContinues()
    {
        var before = _load.Committed;
        _story.Host.RunFor(1_000);
        _load.Stop();
        Assert.True(_load.Committed >= before + Clients, $"{_load.Committed - before} transactions in a second");
        Assert.True(_load.Failed.Count == 0, $"{_load.Failed}");
    }
}
