using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Expiry.ExpiryStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Expiry;

/// <summary>
/// Clients write short-lived rows and read them, under random faults and splits. Every write is repeated until its outcome is known. So the
/// versions of all rows are known, and each answer is compared with the rows that were alive at its timestamp.
/// </summary>
public sealed class ExpiryFaultTests
{
    private static readonly RequestOptions s_hasty = new(TimeSpan.FromSeconds(2));
    private readonly List<(string Key, WriteKind Kind, WriteResult Result, string Value, long UntilMs)> _writes = [];
    private readonly List<(string Key, HlcTimestamp At, HlcTimestamp? Version, long Began, long Ended)> _reads = [];
    private ExpiryStory _story = null!;
    private long _endMicros;
    private int _running;

    public static TheoryData<string, bool, ulong> Runs()
    {
        var runs = new TheoryData<string, bool, ulong>();
        foreach (var seed in TestSeeds.Take(6))
        {
            runs.Add(new[] { "regional", "by-row", "global" }[(seed - 1) % 3], seed % 2 == 1, seed);
        }

        return runs;
    }

    [Theory]
    [Long]
    [MemberData(nameof(Runs))]
    public void Answers_show_the_rows_that_are_alive_at_their_timestamps(string locality, bool isIndexed, ulong seed)
    {
        _story = new(locality, isIndexed, AtUntil, seed);
        var host = _story.Host;
        _endMicros = _story.ScheduleFaults(14_000) + 2_000_000;
        for (var client = 0; client < 4; client++)
        {
            var (writer, reader, name) = (host.World.Prng.Fork((ulong)(100 + client)), host.World.Prng.Fork((ulong)(200 + client)), client);
            host.Begin(() => RepeatAsync(writer, step => WriteAsync(writer, $"{name}-{step}")));
            host.Begin(() => RepeatAsync(reader, _ => ReadAsync(reader, isIndexed)));
        }

        host.RunFor(1_000);
        host.RunUntil(() => _running == 0, 120_000, "a write has no outcome");
        CheckWrites(isIndexed);
        CheckReads();
        host.RunUntil(() => _story.CountStored() == 0, 60_000, "expired rows or their entries are still stored");
    }

    private static string KeyOf(Prng prng) => $"k{prng.Below(6)}";

    private async Task RepeatAsync(Prng prng, Func<int, Task> step)
    {
        _running++;
        for (var i = 0; _story.Host.World.NowMicros < _endMicros; i++)
        {
            await step(i);
            await Task.Delay(TimeSpan.FromMilliseconds(prng.Between(1, 60)), _story.Host.Time);
        }

        _running--;
    }

    private async Task WriteAsync(Prng prng, string id)
    {
        if (prng.Chance(0.03) && _story.AnyStore(prng) is { } store
            && (await store.ListRangesAsync(Table, s_hasty, default)).Value is { Items: var ranges })
        {
            await store.SplitRangeAsync(ranges[prng.Below(ranges.Length)].Id, ScenarioHost.Key(KeyOf(prng)), s_hasty, default);
        }

        var now = _writes.Select(static one => one.Result.Version.WallMillis).Append(_story.NowMs).Max();
        var (key, value, until) = (KeyOf(prng), $"v{prng.Below(8)}", now + prng.Between(0, 1_500));
        var write = Row(key, value, until, new[] { WriteKind.Put, WriteKind.Insert, WriteKind.Merge }[prng.Below(3)]);
        write = write.Kind == WriteKind.Merge ? write with { Values = [write.Values[1]] } : write;
        if ((await _story.WriteUntilKnownAsync(write, id, prng)).Value is { } result)
        {
            _writes.Add((key, write.Kind, result, result.Row!["v"].AsString(), until));
        }
    }

    private async Task ReadAsync(Prng prng, bool isIndexed)
    {
        var (key, began) = (KeyOf(prng), _story.Host.World.NowMicros);
        if (_story.AnyStore(prng) is not { } store)
        {
            return;
        }

        switch (prng.Below(4))
        {
            case 0:
                var row = await store.ReadRowAsync(Table, ScenarioHost.Key(key), ReadBound.Strong, s_hasty, default);
                Note(row.IsOk || row.Error.Code == "row-not-found", row.Meta, () => row.Value);
                break;
            case 1:
                var read = await store.TransactAsync(Table.Database, Transaction(key), s_hasty, default);
                Note(read.IsOk, read.Meta, () => read.Value!.Reads[0]);
                break;
            case 2:
                var page = await store.ScanAsync(Table, All, ReadBound.Strong, s_hasty, default);
                Note(page.IsOk, page.Meta, () => page.Value!.Rows.SingleOrDefault(one => one.Key[0].AsString() == key));
                break;
            default:
                var stale = await store.ScanAsync(
                    Table, All with { Index = isIndexed ? ByValue.Name : null }, new ReadBound.Exact(700), s_hasty, default);
                began = -1;
                Note(stale.IsOk, stale.Meta, () => stale.Value!.Rows.SingleOrDefault(one => one.Key[0].AsString() == key));
                break;
        }

        void Note(bool isAnswered, ResponseMeta meta, Func<VersionedRow?> found)
        {
            if (isAnswered)
            {
                _reads.Add((key, meta.ReadTimestamp!.Value, found()?.Version, began, _story.Host.World.NowMicros));
            }
        }
    }

    // The newest version of a row up to one timestamp, and whether it is alive at another.
    private (HlcTimestamp Version, bool IsAlive, string? Value) StateOf(string key, HlcTimestamp upTo, HlcTimestamp at) => _writes
        .Where(one => one.Key == key && one.Result.Version <= upTo).OrderByDescending(static one => one.Result.Version)
        .Select(one => (one.Result.Version, at.WallMillis < one.UntilMs, (string?)one.Value)).FirstOrDefault();

    private void CheckWrites(bool isIndexed)
    {
        foreach (var (key, kind, result, value, _) in _writes)
        {
            var existed = StateOf(key, result.Version.Previous, result.Version).IsAlive;
            Assert.True(
                result.Created != existed && (kind == WriteKind.Put || existed == (kind == WriteKind.Merge)),
                $"{kind} of {key} at {result.Version}: created {result.Created}, but the row existed: {existed}");
            var others = _writes.Select(static one => one.Key).Distinct().Where(other => isIndexed && other != key);
            Assert.DoesNotContain(
                others, other => StateOf(other, result.Version, result.Version) is (_, true, var taken) && taken == value);
        }

        Assert.Contains(_writes, one => one.Result.Created && StateOf(one.Key, one.Result.Version.Previous, default).IsAlive);
    }

    private void CheckReads()
    {
        var reads = _reads.ConvertAll(read => (Read: read, State: StateOf(read.Key, read.At, read.At)));
        foreach (var (read, state) in reads)
        {
            Assert.True(read.Version == (state.IsAlive ? state.Version : null), $"{read} should have found {state}");
        }

        var expired = reads.FindAll(static one => one is { Read.Began: >= 0, State: { IsAlive: false, Value: not null } });
        Assert.NotEmpty(expired);
        foreach (var (read, state) in expired)
        {
            Assert.DoesNotContain(_reads, later => later.Key == read.Key && later.Began > read.Ended && later.Version <= state.Version);
        }
    }
}
