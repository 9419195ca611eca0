using System.Globalization;
using OrleansGeo.Protocol;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// A table gets other keys, types and numbered columns, beside clients that add to its rows exactly once, a feed and reads of the past.
/// The column m always has twice n. No addition may be lost or repeated, the feed must lead to the same rows, and a read of a moment
/// must always give the same result.
/// </summary>
internal sealed class Rewrites : SwarmFeature
{
    private const string Replaced = "tables replaced";
    private const string Database = "rewrites";
    private const int Rows = 6;

    private readonly SortedDictionary<string, long> _copy = new(StringComparer.Ordinal);
    private readonly List<(HlcTimestamp At, long Sum)> _moments = [];
    private ChangeRequest? _feed = new(Database, "t", ChangeStart.Rows);
    private HlcTimestamp _resolved;
    private HlcTimestamp? _filledAt;
    private (long Certain, long Possible) _added;

    public override IEnumerable<string> Events => [Replaced];

    public override async Task SetUpAsync()
    {
        await MustAsync((store, options) => store.CreateDatabaseAsync(new(Database, Run.Regions[0], [.. Run.Regions]), options, default));
        var locality = Pick(["REGIONAL", $"REGIONAL IN \"{Run.Regions[^1]}\"", "GLOBAL", "REGIONAL BY ROW"]);
        await ExecuteAsync($"CREATE TABLE t (id bigint PRIMARY KEY, u bigint NOT NULL UNIQUE, n bigint, m bigint) LOCALITY {locality}");
        await ExecuteAsync(
            $"CREATE TABLE c (u bigint REFERENCES t (u)); INSERT INTO t SELECT i, -i, 0, 0 FROM generate_series(1, {Rows}) i");
        _filledAt = (await AskSqlAsync(Database, new("TABLE t", []))).Meta.ReadTimestamp;
        await ReadFeedAsync();
    }

    public override Task RunAsync() => Task.WhenAll(
        RepeatAsync(2_500, RewriteAsync), RepeatAsync(500, AddAsync), RepeatAsync(900, ReadAsync), RepeatAsync(1_000, ReadFeedAsync));

    public override string? FirstUnsettled() => Cluster.View.Drafts.Keys.FirstOrDefault() is { } id ? $"the draft {id} stays" : null;

    public override async Task CheckAsync()
    {
        var sum = SumOf(await ExecuteAsync("SELECT n, m FROM t WHERE u < 0"), "at the end");
        var end = (await AskSqlAsync(Database, new("TABLE t", []))).Meta.ReadTimestamp;
        if (sum < _added.Certain || sum > _added.Possible)
        {
            Fail($"the rows have {sum} additions, and not {_added.Certain} to {_added.Possible}");
        }

        for (var page = 0; page < 500 && _feed is not null && _resolved < end; page++)
        {
            await ReadFeedAsync();
            await DelayAsync(20, 100);
        }

        if (_feed is not null && (_copy.Count, _copy.Values.Sum()) != (Rows, sum))
        {
            Fail($"the feed leads to {string.Join(", ", _copy)}, but the rows have {sum} additions");
        }
    }

    private Task<SqlResults> ExecuteAsync(string text) =>
        MustAsync((store, options) => store.ExecuteSqlAsync(Database, new(text, []), ReadBound.Strong, options, default));

    private async Task RewriteAsync()
    {
        if (Pick([.. Cluster.Cluster.Nodes.Values]).Store is not { } store)
        {
            return;
        }

        var connection = new SimSqlConnection(store, Database) { Options = new(TimeSpan.FromSeconds(8)) };
        var change = "ALTER TABLE t " + Pick(
        [
            "ALTER m TYPE text USING n * 2", "ALTER m TYPE bigint USING m::bigint", "ALTER u TYPE bigint USING u * 1",
            "DROP IF EXISTS k, ADD k serial UNIQUE", "DROP CONSTRAINT IF EXISTS t_pkey",
            $"DROP CONSTRAINT IF EXISTS t_pkey, ADD PRIMARY KEY ({Pick(["id", "u, id", "n, id"])})",
        ]);
        string[] steps = Prng.Chance(0.5) ? [change]
            : ["BEGIN", change, "INSERT INTO c VALUES (-1)", Pick(["COMMIT", "COMMIT", "ROLLBACK"])];
        var before = RecordOf(new(Database, "t")).Id;
        foreach (var step in steps)
        {
            var reply = await connection.QueryAsync(step);
            Run.Note($"{step}: {reply.State}");
            if (!reply.IsDoneOrDisturbed)
            {
                Fail($"{step} was refused: {reply.Error}");
            }

            if (reply.Error is not null)
            {
                break;
            }
        }

        await connection.QueryAsync("ROLLBACK");
        if (RecordOf(new(Database, "t")).Id != before)
        {
            Run.World.Count(Replaced);
        }
    }

    private async Task AddAsync()
    {
        var update = $"UPDATE t SET n = n + 1, m = 2 * n + 2 WHERE id = {1 + Prng.Below(Rows)}";
        _added.Possible++;
        var isDone = IsSqlDone(await AskSqlAsync(Database, new(update, []), NewKey()), update);
        _added.Certain += isDone ? 1 : 0;
    }

    private async Task ReadAsync()
    {
        var known = _added.Certain;
        var moment = _moments.Count > 0 && Prng.Chance(0.5) ? Pick(_moments) : default((HlcTimestamp At, long Sum)?);
        var bound = moment is { } past ? new ReadBound.At(past.At)
            : Pick([ReadBound.Strong, ReadBound.Strong, new ReadBound.Bounded(3_000)]);
        var read = await AskAsync((store, options) =>
            store.ExecuteSqlAsync(Database, new("SELECT n, m FROM t", []), bound, options, default));
        if ((moment is not null && read.Error?.Code is "timestamp-in-future") || !IsSqlDone(read, $"a read at {bound}")
            || read.Meta.ReadTimestamp < _filledAt)
        {
            return;
        }

        var sum = SumOf(read.Value!, $"at {bound}");
        if (sum != (moment?.Sum ?? sum) || (bound is ReadBound.StrongRead && sum < known))
        {
            Fail($"a read at {bound} has {sum} additions, and not {moment?.Sum ?? known}");
        }

        _moments.Add((read.Meta.ReadTimestamp!.Value, sum));
    }

    private long SumOf(SqlResults results, string when)
    {
        var rows = results.Items[0].Rows;
        if (rows.Length != Rows || rows.Any(static row => $"{row[1]}" != (2 * row[0].AsInt64()).ToString(CultureInfo.InvariantCulture)))
        {
            Fail($"{when}, the table has {string.Join(", ", rows.Select(static row => string.Join(' ', row)))}");
        }

        return rows.Sum(static row => row[0].AsInt64());
    }

    private async Task ReadFeedAsync()
    {
        if (_feed is not { } feed)
        {
            return;
        }

        var read = await AskAsync((store, options) => store.ReadChangesAsync(feed, options, default));
        if (read.Error is { Kind: not GeoErrorKind.TooOld })
        {
            Fail($"the feed was refused: {read.Error}");
        }

        foreach (var change in read.Value?.Changes ?? [])
        {
            var key = string.Join('/', change.Key);
            if (change.Version <= _resolved || _copy.Remove(key) != change.Kind is ChangeKind.Update or ChangeKind.Delete)
            {
                Fail($"the feed has {change.Kind} of {key} at {change.Version}, after {_resolved} and with {string.Join(", ", _copy)}");
            }

            if (change.Row is { } row)
            {
                _copy[key] = row["n"].AsInt64();
            }
        }

        _resolved = read.Value?.Resolved ?? _resolved;
        _feed = read.IsOk ? feed with { Start = new ChangeStart.After(read.Value.Cursor) } : null;
    }
}
