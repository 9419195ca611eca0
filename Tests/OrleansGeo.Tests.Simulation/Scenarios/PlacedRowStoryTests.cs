using OrleansGeo.Simulation.Scenarios;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Requests to rows of a table that is regional by row, while other requests change the same rows.</summary>
public sealed class PlacedRowStoryTests
{
    private const long AheadMs = 60_000;
    private static readonly TableRef s_rows = new("geo", "rows");
    private static readonly int s_west = ScenarioHost.NodesOf("us-west1")[0].Value;
    private static readonly int s_europe = ScenarioHost.NodesOf("europe-west1")[0].Value;

    private readonly TransactionStory _story = new(31);
    private bool _isOver;

    /// <summary>Creates one row in the home region and one in us-west1.</summary>
    public PlacedRowStoryTests()
    {
        var spec = new TableSpec(
            s_rows.Table, [new("k", DatumType.String), new("v", DatumType.Int64)], ["k"], new TableLocality.RegionalByRow("region"));
        Assert.True(_story.Host.Ask(1, store => store.CreateTableAsync("geo", spec, new(TimeSpan.FromSeconds(30)), default)).IsOk);
        _story.Host.RunFor(3_000);
        Assert.True(_story.Put(1, s_rows, "home", 1).IsOk);
        Assert.True(_story.Put(s_west, s_rows, "west", 1).IsOk);
        _story.Host.RunFor(3_000);
    }

    [Fact]
    public void A_repeated_transaction_returns_the_rows_it_read_first()
    {
        var notes = new TableSpec(
            "notes", [new("id", DatumType.Uuid, DefaultFunction: "gen_random_uuid()"), new("v", DatumType.Int64)], ["id"],
            new TableLocality.RegionalByRow("region"));
        Assert.True(_story.Host.Ask(1, store => store.CreateTableAsync("geo", notes, new(TimeSpan.FromSeconds(30)), default)).IsOk);
        _story.Host.RunFor(3_000);
        PutAhead();
        var note = new RowWrite(WriteKind.Insert, [Datum.Null], [new("v", Datum.FromInt64(1))], Precondition.None);
        var request = new TransactionRequest(
            TransactionIsolation.Serializable, [new(s_rows.Table, ScenarioHost.Key("home"))], [], [new("notes", note)]);
        var first = _story.Transact(s_europe, request, "once");
        Assert.Equal(2, first.Value?.Reads[0]?.Row["v"].AsInt64());
        var again = _story.Transact(s_west, request, "once");
        Assert.Equal(first.Value!.CommitTimestamp, again.Value?.CommitTimestamp);
        Assert.Equal(2, again.Value!.Reads[0]?.Row["v"].AsInt64());
    }

    [Fact]
    public void A_strict_transaction_on_busy_rows_sees_writes_in_acknowledged_order()
    {
        // Each number is written in the home region before us-west1. No node in us-west1 knows the timestamp of the first write.
        var (home, west) = (_story.Host.StoreOf(_story.Host.LeaseholderOf(s_rows))!, _story.Host.StoreOf(new(s_west))!);
        OlderBuild.JumpClock(_story.Host, _story.Host.LeaseholderOf(s_rows), AheadMs);
        _story.Lose(static passing => IsBetween(passing, "us-east1", "us-west1"));
        Repeat(async i =>
        {
            var first = await home.WriteRowAsync(s_rows, TransactionStory.PutOf("home", i), RequestOptions.Default, default);
            var then = await west.WriteRowAsync(s_rows, TransactionStory.PutOf("west", i), RequestOptions.Default, default);
            return first.IsOk && then.IsOk;
        });
        var touch = new RowWrite(WriteKind.Increment, ScenarioHost.Key("west"), [new("v", Datum.FromInt64(0))], Precondition.None);
        var request = new TransactionRequest(
            TransactionIsolation.Strict,
            [new(s_rows.Table, ScenarioHost.Key("home")), new(s_rows.Table, ScenarioHost.Key("west"))],
            [],
            [new(s_rows.Table, touch)]);
        for (var i = 0; i < 10; i++)
        {
            var result = _story.Transact(s_europe, request);
            Assert.True(result.IsOk, result.Error?.ToString());
            var seen = result.Value.Reads.Select(static row => row!.Row["v"].AsInt64()).ToArray();
            Assert.True(seen[0] >= seen[1], $"{seen[1]} is in the west, and {seen[0]} at home");
        }

        _isOver = true;
    }

    [Fact]
    public void A_transaction_on_a_busy_row_needs_only_its_region()
    {
        WriteWestSteadily();
        _story.Host.Crash(ScenarioHost.NodesOf("europe-west1"));
        _story.Host.RunFor(3_000);
        var request = new TransactionRequest(TransactionIsolation.Serializable, [], [], [TransactionStory.Add(s_rows, "west")]);
        var (result, ms) = _story.Host.Measure(() => _story.Transact(1, request));
        _isOver = true;
        Assert.True(result.IsOk, result.Error?.ToString());
        Assert.InRange(ms, 0, 1_000);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("once")]
    public void A_row_is_inserted_with_a_condition_on_a_busy_row(string? name)
    {
        WriteWestSteadily();
        var request = new TransactionRequest(
            TransactionIsolation.Serializable, [new(s_rows.Table, ScenarioHost.Key("west"))], [TransactionStory.Is(s_rows, "west", 0)],
            [new(s_rows.Table, TransactionStory.PutOf("new", 1) with { Kind = WriteKind.Insert })]);
        var (result, ms) = _story.Host.Measure(() => _story.Transact(s_europe, request, name));
        _isOver = true;
        Assert.True(result.IsOk, result.Error?.ToString());
        Assert.Equal((0, true), (result.Value.Reads[0]!.Row["v"].AsInt64(), result.Value.Writes[0].Created));
        Assert.InRange(ms, 0, 2_000);
    }

    [Theory]
    [InlineData(WriteKind.Insert)]
    [InlineData(WriteKind.Put)]
    public void An_indexed_row_is_written_together_with_a_busy_row(WriteKind kind)
    {
        var orders = new TableSpec("orders", [new("k", DatumType.String), new("v", DatumType.Int64)], ["k"], new TableLocality.Regional())
        {
            Indexes = [new("by-v", ["v"], Unique: true)],
        };
        Assert.True(_story.Host.Ask(1, store => store.CreateTableAsync("geo", orders, new(TimeSpan.FromSeconds(30)), default)).IsOk);
        _story.Host.RunFor(3_000);
        WriteWestSteadily();
        var request = new TransactionRequest(
            TransactionIsolation.Serializable, [], [TransactionStory.Is(s_rows, "west", 0)],
            [new("orders", TransactionStory.PutOf("new", 1) with { Kind = kind }), TransactionStory.Add(s_rows, "west")]);
        var (result, ms) = _story.Host.Measure(() => _story.Transact(s_europe, request));
        _isOver = true;
        Assert.True(result.IsOk, result.Error?.ToString());
        Assert.Equal([true, false], result.Value.Writes.Select(static write => write.Created));
        Assert.InRange(ms, 0, 2_000);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("once")]
    public void A_remote_row_is_writable_when_a_third_region_is_lost(string? name)
    {
        _story.Host.Crash(ScenarioHost.NodesOf("europe-west1"));
        _story.Host.RunFor(20_000);
        var add = TransactionStory.Add(s_rows, "west");
        var written = _story.Host.Ask(1, store => store.WriteRowAsync(s_rows, add.Write, new(TimeSpan.FromSeconds(5), name), default));
        Assert.True(written.IsOk, written.Error?.ToString());
        var made = _story.Transact(1, new(TransactionIsolation.Serializable, [], [], [add]), name is null ? null : "another");
        Assert.True(made.IsOk, made.Error?.ToString());
    }

    [Theory]
    [InlineData(TransactionIsolation.Serializable)]
    [InlineData(TransactionIsolation.Strict)]
    public void Busy_rows_of_several_regions_are_read_in_one_transaction(TransactionIsolation isolation)
    {
        WriteSteadily(1, "home");
        WriteSteadily(s_west, "west");
        var reads = new[] { "home", "west", "none" }.Select(static key => new TransactionRead(s_rows.Table, ScenarioHost.Key(key)));
        var (result, ms) = _story.Host.Measure(() => _story.Transact(s_europe, new(isolation, [.. reads], [], [])));
        _isOver = true;
        Assert.True(result.IsOk, result.Error?.ToString());
        Assert.Equal([0, 0, null], result.Value.Reads.Select(static row => row?.Row["v"].AsInt64()));
        Assert.InRange(ms, 0, 3_000);
    }

    [Fact]
    public void A_repeated_request_is_answered_when_an_unrelated_region_is_lost()
    {
        _story.Host.Crash(ScenarioHost.NodesOf("europe-west1"));
        _story.Host.RunFor(20_000);
        var add = TransactionStory.Add(s_rows, "west");
        foreach (var node in new[] { 1, s_west })
        {
            var written = _story.Host.Ask(
                node, store => store.WriteRowAsync(s_rows, add.Write, new(TimeSpan.FromSeconds(5), "once"), default));
            Assert.True(written.IsOk, written.Error?.ToString());
            Assert.Equal((2, false), (written.Value.Row!["v"].AsInt64(), written.Value.Created));
            var made = _story.Transact(node, new(TransactionIsolation.Serializable, [], [], [TransactionStory.Add(s_rows, "home")]), "two");
            Assert.True(made.IsOk, made.Error?.ToString());
        }
    }

    // Acknowledges a write with a timestamp that no other node knows.
    private void PutAhead()
    {
        OlderBuild.JumpClock(_story.Host, _story.Host.LeaseholderOf(s_rows), AheadMs);
        Assert.True(_story.Put(_story.Host.LeaseholderOf(s_rows).Value, s_rows, "home", 2).IsOk);
    }

    private void WriteWestSteadily() => WriteSteadily(s_west, "west");

    private void WriteSteadily(int node, string key)
    {
        var store = _story.Host.StoreOf(new(node))!;
        Repeat(async _ => (await store.WriteRowAsync(s_rows, TransactionStory.PutOf(key, 0), RequestOptions.Default, default)).IsOk);
    }

    private void Repeat(Func<int, Task<bool>> write)
    {
        var writes = 0;
        _story.Host.Begin(async () =>
        {
            while (!_isOver)
            {
                writes += await write(writes) ? 1 : 0;
                await Task.Delay(TimeSpan.FromMilliseconds(2), _story.Host.Time);
            }
        });
        _story.Host.RunUntil(() => writes > 100, 10_000, "it is not written steadily");
    }

    private static bool IsBetween(TransactionStory.Passing passing, string one, string other) =>
        (ScenarioHost.RegionOf(passing.From), ScenarioHost.RegionOf(passing.To)) is var way && (way == (one, other) || way == (other, one));
}
