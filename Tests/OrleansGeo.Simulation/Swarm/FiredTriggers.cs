namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Clients of SQL and REST write rows whose trigger keeps a log and a total, and repeat some requests. Each write has a number of its own.
/// The log must have each acknowledged number once, and the total must always be that of the rows, also after cascades.
/// </summary>
internal sealed class FiredTriggers : SwarmFeature
{
    private const string Fired = "writes with triggers";
    private const int Rows = 4;

    private static readonly TableRef s_items = new("triggered", "items");

    private readonly List<long> _acknowledged = [];
    private long _numbers;
    private bool _exists;

    public override double Chance => 0.05;

    public override IEnumerable<string> Events => [Fired];

    public override async Task SetUpAsync()
    {
        await MustAsync((store, options) =>
            store.CreateDatabaseAsync(new(s_items.Database, Run.Regions[0], Run.Regions), options, default));
        _exists = await ExecuteAsync($"""
            CREATE TABLE owners (id int PRIMARY KEY);
            CREATE TABLE items (id int PRIMARY KEY REFERENCES owners ON DELETE CASCADE, n int)
                LOCALITY {Pick(["REGIONAL", "GLOBAL", "REGIONAL BY ROW"])};
            CREATE TABLE log (n int PRIMARY KEY, times int);
            CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                INSERT INTO log SELECT NEW.n, 1 WHERE NEW.n > 0 ON CONFLICT (n) DO UPDATE SET times = log.times + 1;
                UPDATE log SET times = times + coalesce(NEW.n, 0) - coalesce(OLD.n, 0) WHERE n = 0;
                RETURN coalesce(NEW, OLD); END $$;
            CREATE TRIGGER note {Pick(["BEFORE", "AFTER"])} INSERT OR UPDATE OR DELETE ON items FOR EACH ROW EXECUTE FUNCTION note();
            INSERT INTO log VALUES (0, 0); INSERT INTO owners SELECT generate_series(0, {Rows})
            """);
    }

    public override Task RunAsync() => !_exists ? Task.CompletedTask
        : Task.WhenAll(RepeatAsync(800, WriteAsync), RepeatAsync(800, WriteAsync), RepeatAsync(3_000, CascadeAsync));

    public override async Task CheckAsync()
    {
        var wrong = $"""
            SELECT 'fired twice', n FROM log WHERE n > 0 AND times > 1
            UNION ALL SELECT 'not fired', n FROM unnest(ARRAY[{string.Join(',', _acknowledged)}]::int[]) n
                WHERE n NOT IN (SELECT n FROM log)
            UNION ALL SELECT 'a wrong total', times FROM log WHERE n = 0 AND times <> (SELECT coalesce(sum(n), 0) FROM items)
            """;
        if (_exists && await AskSqlAsync(s_items.Database, new(wrong, [])) is var answer && IsSqlDone(answer, wrong)
            && answer.Value!.Items[0].Rows is [var row, ..])
        {
            Fail($"a trigger has {string.Join(": ", row)}");
        }
    }

    private async Task WriteAsync()
    {
        var (id, number, key, isSql) = (Prng.Below(Rows), ++_numbers, NewKey(), Prng.Chance(0.4));
        var write = new RowWrite(WriteKind.Put, [Datum.FromInt64(id)], [new("n", Datum.FromInt64(number))], Precondition.None);
        var merge = $"MERGE INTO items USING (SELECT) s ON id = {id} WHEN MATCHED THEN UPDATE SET n = {number} "
            + $"WHEN NOT MATCHED THEN INSERT VALUES ({id}, {number})";
        do
        {
            if (isSql ? await ExecuteAsync(merge, key)
                : TookEffect(await AskAsync((store, options) => store.WriteRowAsync(s_items, write, options, default), key)))
            {
                _acknowledged.Add(number);
                Run.World.Count(Fired);
            }
        }
        while (Prng.Chance(0.3));
    }

    private async Task CascadeAsync()
    {
        var id = Prng.Below(Rows);
        if (Prng.Chance(0.5))
        {
            var deletion = new RowWrite(WriteKind.Delete, [Datum.FromInt64(id)], [], Precondition.None);
            await AskAsync((store, options) => store.WriteRowAsync(s_items with { Table = "owners" }, deletion, options, default));
        }

        await ExecuteAsync($"DELETE FROM owners WHERE id = {id}; INSERT INTO owners VALUES ({id})");
        await CheckAsync();
    }

    private async Task<bool> ExecuteAsync(string text, string? key = null) =>
        TookEffect(await AskSqlAsync(s_items.Database, new(text, []), key));
}
