using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Transactions whose rows are written continuously by others. Every transaction must complete.</summary>
public sealed class SteadyWriterTests
{
    private const int Coordinator = 4;

    // Three attempts of two or three round trips across an ocean, and some time in lock queues.
    private const long EndsWithinMs = 2_000;
    private static readonly int s_afar = ScenarioHost.NodesOf("europe-west1")[0].Value;
    private static readonly RequestOptions s_patient = new(TimeSpan.FromSeconds(30));

    private readonly TransactionStory _story = new(26);
    private readonly Dictionary<TableRef, int> _writes = [];
    private bool _isOver;

    [Fact]
    public void A_transaction_commits_although_its_condition_row_is_written_steadily()
    {
        // The condition row is written in the home region again and again before a read from another region is answered. The rows to write
        // are read so often that the writes get later timestamps than requested.
        WriteSteadily(TransactionStory.Near, "c");
        ReadSteadily(TransactionStory.Wide, "k");
        var request = TransactionStory.AddOne("k", TransactionStory.Wide, TransactionStory.Far) with
        {
            Conditions = [TransactionStory.Is(TransactionStory.Near, "c", 0)],
        };
        var (result, ms) = _story.Host.Measure(() => _story.Transact(Coordinator, request, timeoutMs: 10_000));
        Assert.True(result.IsOk, result.Error?.ToString());
        Assert.InRange(ms, 0, EndsWithinMs);
        Assert.Equal(3, _story.Attempts.Count);
        WritersGoOn();
    }

    [Theory]
    [InlineData(TransactionIsolation.Serializable)]
    [InlineData(TransactionIsolation.Strict)]
    [ShowsPlantedBug("transactions.reads-chase", "kept changing until its deadline", TransactionIsolation.Serializable)]
    public void A_read_of_busy_rows_in_several_regions_is_answered(TransactionIsolation isolation)
    {
        foreach (var table in TransactionStory.Tables)
        {
            WriteSteadily(table, "k");
        }

        var reads = TransactionStory.Tables.Select(table => new TransactionRead(table.Table, ScenarioHost.Key("k")));
        var (result, ms) = _story.Host.Measure(() => _story.Transact(Coordinator, new(isolation, [.. reads], [], []), timeoutMs: 10_000));
        Assert.True(result.IsOk, result.Error?.ToString());
        Assert.InRange(ms, 0, EndsWithinMs);
        WritersGoOn();
    }

    [Fact]
    public void A_strict_read_without_shared_locks_is_answered_during_steady_writes()
    {
        TableRef[] tables = [new("strict", "home"), new("strict", "west")];
        var spec = new DatabaseSpec(
            "strict", ScenarioHost.Home, [ScenarioHost.Home, "us-west1"], Placement: PlacementPolicy.Restricted);
        Assert.True(_story.Host.Ask(1, store => store.CreateDatabaseAsync(spec, s_patient, default)).IsOk);
        _story.Create(tables[0], SurvivalGoal.Zone, ScenarioHost.Home);
        _story.Create(tables[1], SurvivalGoal.Zone, "us-west1");
        _story.Host.RunFor(2_000);
        foreach (var table in tables)
        {
            WriteSteadily(table, "k");
        }

        var reads = tables.Select(static table => new TransactionRead(table.Table, ScenarioHost.Key("k")));
        var store = _story.Host.StoreOf(new(Coordinator))!;
        GeoResult<TransactionResult>? answer = null;
        _story.Host.Begin(async () => answer = await store.TransactAsync(
            "strict", new(TransactionIsolation.Strict, [.. reads], [], []), s_patient, default));
        _story.Host.RunFor(3_000);
        _isOver = true;
        _story.Host.RunUntil(() => answer is not null, 10_000, "no answer");
        Assert.True(answer!.IsOk, answer.Error?.ToString());
    }

    [Theory]
    [InlineData(null)]
    [InlineData("once")]
    public void A_busy_row_can_be_written_from_a_region_without_replicas(string? name)
    {
        var table = WriteByRowSteadily();
        var add = new RowWrite(WriteKind.Increment, ScenarioHost.Key("k"), [new("v", Datum.FromInt64(7))], Precondition.None);
        var (result, ms) = _story.Host.Measure(() => _story.Host.Ask(
            s_afar, store => store.WriteRowAsync(table, add, s_patient with { IdempotencyKey = name }, default)));
        Assert.True(result.IsOk, result.Error?.ToString());
        Assert.Equal(("us-west1", 7), (result.Value.Row!["region"].AsString(), result.Value.Row["v"].AsInt64()));
        Assert.InRange(ms, 0, EndsWithinMs);
        _isOver = true;
    }

    [Fact]
    public void Rows_can_be_written_together_from_afar_when_one_is_busy()
    {
        var table = WriteByRowSteadily();
        var isThere = new TransactionCondition.Field("t", ScenarioHost.Key("k"), new("v", ScanOperator.Less, Datum.FromInt64(1)));
        RowWrite AddTo(string key) => new(WriteKind.Increment, ScenarioHost.Key(key), [new("v", Datum.FromInt64(7))], Precondition.None);
        var request = new TransactionRequest(
            TransactionIsolation.Serializable, [new("t", ScenarioHost.Key("k"))], [isThere], [new("t", AddTo("k")), new("t", AddTo("o"))]);
        var (result, ms) = _story.Host.Measure(() => _story.Host.Ask(
            s_afar, store => store.TransactAsync("two", request, s_patient, default)));
        Assert.True(result.IsOk, result.Error?.ToString());
        Assert.Equal([0], result.Value.Reads.Select(static read => read!.Row["v"].AsInt64()));
        Assert.Equal([false, false], result.Value.Writes.Select(static write => write.Created));
        Assert.InRange(ms, 0, EndsWithinMs);
        _isOver = true;
        Assert.Equal(7, _story.Host.Read(1, table, "o").Value!.Row["v"].AsInt64());
    }

    [Fact]
    public void A_shared_lock_does_not_change_the_version_of_its_row()
    {
        var before = _story.Host.Read(1, TransactionStory.Near, "k").Value!.Version;
        var reader = _story.Transact(Coordinator, ReadNearAndWriteOthers());
        Assert.Equal(before, reader.Value?.Reads[0]!.Version);
        _story.Host.RunUntil(() => _story.IntentsLeft() == 0, 10_000, "a shared lock was left behind");
        Assert.Equal(before, _story.Host.Read(1, TransactionStory.Near, "k").Value!.Version);
    }

    [Fact]
    [ShowsPlantedBug("transactions.lets-go-unread", "the write is below the commit that read the row")]
    public void A_write_gets_a_later_timestamp_than_a_shared_lock()
    {
        // Timestamps are closed so late that only the effect of the shared lock prevents a write below the read.
        var story = new TransactionStory(27, static options => options with { ClosedTargetMs = 60_000 });
        var near = story.Host.RangeOf(TransactionStory.Near).Id;
        var isLate = true;
        RangeOperation.WriteIntents? late = null;
        story.Lose(passing =>
        {
            var isIts = isLate && passing.From.Value == Coordinator && passing.Range == near
                && passing.Operation is RangeOperation.WriteIntents;
            late ??= isIts ? (RangeOperation.WriteIntents?)passing.Operation : null;
            return isIts;
        });
        var writer = story.Begin(Coordinator, TransactionStory.AddOne("k", TransactionStory.Near, TransactionStory.Far), null, 20_000);
        story.Host.RunFor(300);
        var reader = story.Transact(1, ReadNearAndWriteOthers());
        Assert.True(reader.IsOk, reader.Error?.ToString());
        story.Host.RunFor(1_000);
        story.Deliver(TransactionStory.Near, late!);
        isLate = false;
        story.Host.RunUntil(() => writer.Answer is not null, 20_000, "no answer");
        Assert.True(writer.Answer!.IsOk, writer.Answer.Error?.ToString());
        Assert.True(
            writer.Answer.Value.CommitTimestamp > reader.Value.CommitTimestamp, "the write is below the commit that read the row");
    }

    [Fact]
    [ShowsPlantedBug("transactions.looks-past-holds", "Actual: ConditionChecked { Holds = False")]
    [ShowsPlantedBug("transactions.never-holds", "no shared lock was taken")]
    public void A_shared_lock_that_is_not_yet_committed_is_found_by_recovery()
    {
        // If recovery missed the shared lock, it would abort the transaction, while the coordinator is told that all intents were written.
        var near = _story.Host.RangeOf(TransactionStory.Near).Id;
        RangeOperation.WriteIntents? sharedLock = null;
        _story.Lose(passing =>
        {
            var isIts = passing.From.Value == Coordinator && passing.Range == near && passing.Operation is RangeOperation.WriteIntents;
            sharedLock ??= isIts ? (RangeOperation.WriteIntents?)passing.Operation : null;
            return isIts;
        });
        _story.Begin(Coordinator, ReadNearAndWriteOthers());
        _story.Host.RunUntil(() => sharedLock is not null, 1_000, "no shared lock was taken");
        var find = new RangeOperation.FindIntents([sharedLock!.Writes[0].Key], sharedLock.Transaction.Id, sharedLock.At);
        Assert.Equal(new RangeOutcome.ConditionChecked(true), _story.Deliver(TransactionStory.Near, sharedLock, find));
    }

    // Strict isolation, so that the rows that are read are locked from the first attempt on.
    private static TransactionRequest ReadNearAndWriteOthers() => new(
        TransactionIsolation.Strict,
        [new(TransactionStory.Near.Table, ScenarioHost.Key("k"))],
        [],
        [
            new(TransactionStory.Wide.Table, TransactionStory.PutOf("o", 1)),
            new(TransactionStory.Far.Table, TransactionStory.PutOf("o", 1)),
        ]);

    private void WriteSteadily(TableRef table, string key)
    {
        Assert.True(_story.Put(1, table, key, 0).IsOk);
        var store = _story.Host.StoreOf(_story.Host.LeaseholderOf(table))!;
        Repeat(async () =>
        {
            await store.WriteRowAsync(table, TransactionStory.PutOf(key, 0), RequestOptions.Default, CancellationToken.None);
            _writes[table] = _writes.GetValueOrDefault(table) + 1;
        });
    }

    // Writes a row steadily in a table that is regional by row, outside of the primary region. A node in the third region must look for the
    // row in all regions, and the row has changed whenever the answer arrives.
    private TableRef WriteByRowSteadily()
    {
        var (host, table) = (_story.Host, new TableRef("two", "t"));
        Assert.True(host.Ask(1, store => store.CreateDatabaseAsync(
            new("two", ScenarioHost.Home, [ScenarioHost.Home, "us-west1"]), s_patient, default)).IsOk);
        var spec = new TableSpec(
            "t", [new("k", DatumType.String), new("v", DatumType.Int64)], ["k"], new TableLocality.RegionalByRow("region"));
        Assert.True(host.Ask(1, store => store.CreateTableAsync("two", spec, s_patient, default)).IsOk);
        host.RunFor(2_000);
        var (store, writes) = (host.StoreOf(ScenarioHost.NodesOf("us-west1")[0])!, 0);
        Assert.True(host.Ask(4, other => other.WriteRowAsync(table, TransactionStory.PutOf("o", 0), s_patient, default)).IsOk);
        Repeat(async () => writes += (await store.WriteRowAsync(table, TransactionStory.PutOf("k", 0), s_patient, default)).IsOk ? 1 : 0);
        host.RunUntil(() => writes > 100, 10_000, "it is not written steadily");
        return table;
    }

    private void ReadSteadily(TableRef table, string key)
    {
        var store = _story.Host.StoreOf(_story.Host.LeaseholderOf(table))!;
        Repeat(() => store.ReadRowAsync(
            table, ScenarioHost.Key(key), ReadBound.Strong, RequestOptions.Default, CancellationToken.None));
    }

    private void Repeat(Func<Task> request) => _story.Host.Begin(async () =>
    {
        while (!_isOver)
        {
            await request();
            await Task.Delay(TimeSpan.FromMilliseconds(2), _story.Host.Time);
        }
    });

    // Readers do not block writers.
    private void WritersGoOn()
    {
        var before = _writes.ToDictionary();
        _story.Host.RunFor(500);
        _isOver = true;
        Assert.All(_writes, table => Assert.True(table.Value > before[table.Key] + 3, $"{table.Key} {table.Value - before[table.Key]}"));
    }
}
