using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Clients insert rows with an identity. Another client moves its sequence with setval, RESTART and TRUNCATE, and sometimes repeats a
/// request that was answered long ago. Each change takes effect once, and a number comes twice only if the sequence was set back.
/// </summary>
internal sealed class SqlSequences : SwarmFeature
{
    private const string Moved = "sequences set or restarted";
    private const string Truncated = "tables truncated with their identity";
    private const string Database = "sqlsequences";

    // More numbers than a run takes.
    private const long Distance = 1_000_000;

    private readonly List<Insert> _inserts = [];
    private readonly List<Move> _moves = [];
    private readonly List<(string Key, SqlText Sql)> _answered = [];
    private bool _hasCache;
    private int _tokens;

    private enum MoveKind
    {
        SetValue,
        RestartAhead,
        Restart,
        Truncate,
    }

    public override IEnumerable<string> Events => [Moved, Truncated];

    private long Now => Run.World.NowMicros;

    public override async Task SetUpAsync()
    {
        await MustAsync((store, options) => store.CreateDatabaseAsync(new(Database, Run.Regions[0], [.. Run.Regions]), options, default));
        var locality = Pick(["REGIONAL", $"REGIONAL IN \"{Run.Regions[^1]}\"", "GLOBAL", "REGIONAL BY ROW"]);
        _hasCache = Prng.Chance(0.3);
        var create = new SqlText(
            $"CREATE TABLE numbers (token int PRIMARY KEY, id bigint GENERATED ALWAYS AS IDENTITY (CACHE {(_hasCache ? 5 : 1)})) "
            + $"LOCALITY {locality}", []);
        Run.Note(create.Text);
        await MustAsync((store, options) => store.ExecuteSqlAsync(Database, create, ReadBound.Strong, options, default));
    }

    public override Task RunAsync() =>
        Task.WhenAll(RepeatAsync(600, InsertAsync), RepeatAsync(600, InsertAsync), RepeatAsync(3_000, MoveAsync));

    public override async Task CheckAsync()
    {
        await InsertAsync();
        _inserts.ForEach(CheckNumber);
        foreach (var same in _inserts.GroupBy(static insert => insert.Id))
        {
            foreach (var (first, second) in same.Zip(same.Skip(1)).Where(pair => !_moves.Exists(move => Explains(move, pair))))
            {
                Fail($"{first} and {second} have the same number, but the sequence was not set back");
            }
        }

        var query = new SqlText("SELECT token, id FROM numbers", []);
        var stored = await MustAsync((store, options) => store.ExecuteSqlAsync(Database, query, ReadBound.Strong, options, default));
        var ids = stored.Items[0].Rows.ToDictionary(static row => row[0].AsInt64(), static row => row[1].AsInt64());
        var truncations = _moves.FindAll(static move => move.Kind == MoveKind.Truncate);
        foreach (var insert in _inserts)
        {
            if (ids.TryGetValue(insert.Token, out var id)
                ? id != insert.Id || truncations.Exists(move => move.IsDone && move.Begin > insert.End)
                : truncations.TrueForAll(move => move.End < insert.Begin))
            {
                Fail($"{insert} has {(id == 0 ? "no row" : $"a row with {id}")} after [{string.Join(", ", truncations)}]");
            }
        }
    }

    // As in PostgreSQL, setval is not part of a transaction. So each attempt of its request sets the sequence, until one is recorded.
    private static bool Explains(Move move, (Insert First, Insert Second) pair) => move.Kind switch
    {
        MoveKind.RestartAhead => false,
        MoveKind.SetValue => move.Leads(pair.First) && move.End >= Math.Min(pair.First.Begin, pair.Second.Begin),
        _ => move.Begin <= pair.Second.End && move.End >= Math.Min(pair.First.Begin, pair.Second.Begin),
    };

    // A number comes from the last change before its insert, or from a concurrent one. A node that misses a setval keeps its cache.
    private void CheckNumber(Insert insert)
    {
        var last = _moves.FindLastIndex(move => move.End < insert.Begin && !(_hasCache && move.Kind == MoveKind.SetValue));
        var possible = _moves.Where((move, i) => (i >= last || !move.IsDone) && move.Begin <= insert.End);
        if (!possible.Any(move => move.Leads(insert)) && !(last < 0 && insert.Id < Distance))
        {
            Fail($"the number of {insert} does not follow from [{string.Join(", ", possible)}]");
        }
    }

    private async Task InsertAsync()
    {
        var (token, begin) = (++_tokens, Now);
        var answer = await AskSqlAsync(Database, new("INSERT INTO numbers (token) VALUES ($1) RETURNING id", [Datum.FromInt64(token)]));
        if (IsSqlDone(answer, $"the insert of {token}"))
        {
            _inserts.Add(new(token, answer.Value!.Items[0].Rows[0][0].AsInt64(), begin, Now));
        }
    }

    private async Task MoveAsync()
    {
        if (_answered.Count > 0 && Prng.Chance(0.3))
        {
            var (oldKey, old) = Pick(_answered);
            Run.Note($"again: {old.Text}");
            await AskSqlAsync(Database, old, oldKey);
            return;
        }

        // TRUNCATE cannot restart a sequence with a cache.
        var kind = (MoveKind)Prng.Below(_hasCache ? 3 : 4);
        var next = kind is MoveKind.SetValue or MoveKind.RestartAhead ? (_moves.Count + 1) * Distance : 1;
        var text = kind switch
        {
            MoveKind.SetValue => $"SELECT setval(pg_get_serial_sequence('numbers', 'id'), {next}, false)",
            MoveKind.RestartAhead => $"ALTER TABLE numbers ALTER id RESTART WITH {next}",
            MoveKind.Restart => "ALTER TABLE numbers ALTER id RESTART",
            _ => "TRUNCATE numbers RESTART IDENTITY",
        };

        text = kind == MoveKind.SetValue && Prng.Chance(0.6) ? $"DELETE FROM numbers WHERE token = 0; {text}" : text;
        var (key, sql, begin) = (NewKey(), new SqlText(text, []), Now);
        Run.Note(text);
        var isDone = IsSqlDone(await AskSqlAsync(Database, sql, key), text);
        _moves.Add(new(kind, next, begin, isDone ? Now : long.MaxValue));
        Run.World.Count(kind == MoveKind.Truncate ? Truncated : Moved, isDone ? 1 : 0);
        if (isDone)
        {
            _answered.Add((key, sql));
        }
    }

    private sealed record Insert(long Token, long Id, long Begin, long End);

    /// <summary>A request that sets the next number. One that was refused has no end, because an earlier attempt may take effect.</summary>
    private sealed record Move(MoveKind Kind, long Next, long Begin, long End)
    {
        public bool IsDone => End != long.MaxValue;

        public bool Leads(Insert insert) => insert.Id / Distance == Next / Distance;
    }
}
