using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Clients of SQL and REST move rows into and out of a partial unique index, while another builds and drops it, and indexes with
/// expressions and descending parts. While the unique one exists, no two of its rows may be equal. Every index must have exactly the
/// entries of its rows, and a query through it must find what a scan finds.
/// </summary>
internal sealed class DeclaredIndexes : SwarmFeature
{
    private const string Built = "partial unique indexes built";
    private const string Refused = "writes refused by a partial unique index";
    private const int Rows = 8;

    private const string Duplicates = """
        SELECT count(*) FROM (SELECT FROM seats WHERE state || '' = 'held' GROUP BY seat % 6 HAVING count(*) > 1) d
        """;

    // Each pair has the same rows, of which only the first can be found in an index.
    private const string Differences = """
        SELECT (ARRAY(SELECT id FROM seats WHERE state = 'held' AND seat % 6 >= 0 ORDER BY id)
                <> ARRAY(SELECT id FROM seats WHERE state || '' = 'held' AND seat IS NOT NULL ORDER BY id))::int
            + (ARRAY(SELECT id FROM seats ORDER BY upper(state), seat DESC, id)
                <> ARRAY(SELECT id FROM seats ORDER BY upper(state || ''), seat DESC, id))::int
        """;

    private static readonly TableRef s_table = new("declared", "seats");

    public override IEnumerable<string> Events => [Built, Refused];

    public override async Task SetUpAsync()
    {
        var locality = Pick(["REGIONAL", "GLOBAL", "REGIONAL BY ROW"]);
        await MustAsync((store, options) =>
            store.CreateDatabaseAsync(new(s_table.Database, Run.Regions[0], Run.Regions), options, default));
        await ExecuteAsync($"CREATE TABLE seats (id int PRIMARY KEY, seat int, state text) LOCALITY {locality}");
    }

    public override Task RunAsync() => Task.WhenAll(
        RepeatAsync(300, UpsertAsync), RepeatAsync(300, UpsertAsync), RepeatAsync(300, WriteAsync), RepeatAsync(1_000, BuildAsync));

    public override async Task CheckAsync()
    {
        await RequireZeroAsync(Differences);
        foreach (var index in RecordOf(s_table).Spec.Indexes)
        {
            var verify = new IndexWork.Verify(index.Name);
            var begun = await TryAsync("verify an index", (store, options) => store.WorkOnIndexAsync(s_table, verify, options, default));
            if (begun is not null && await EndOfAsync(begun) is { Faults: > 0 } ended)
            {
                Fail($"the index {index.Name} differs from its rows: {string.Join(", ", ended.Findings)}");
            }
        }
    }

    private Datum DrawSeat() => Prng.Chance(0.15) ? Datum.Null : Datum.FromInt64(Prng.Below(12));

    private Datum DrawState() => Datum.FromString(Prng.Chance(0.4) ? "held" : "free");

    private async Task UpsertAsync()
    {
        Datum[] values = [Datum.FromInt64(Prng.Below(Rows)), DrawSeat(), DrawState()];
        var answer = await AskSqlAsync(s_table.Database, new("UPSERT INTO seats (id, seat, state) VALUES ($1, $2, $3)", [.. values]));
        Run.World.Count(Refused, answer.Error?.Facts?.GetValueOrDefault(SqlFacts.State) == "23505" ? 1 : 0);
    }

    // A merge names only the column of the predicate.
    private async Task WriteAsync()
    {
        ImmutableArray<Datum> key = [Datum.FromInt64(Prng.Below(Rows))];
        var write = Prng.Chance(0.2) ? new RowWrite(WriteKind.Delete, key, [], Precondition.None)
            : new(WriteKind.Merge, key, [new("state", DrawState())], Precondition.None);
        await AskAsync((store, options) => store.WriteRowAsync(s_table, write, options, default));
    }

    private async Task BuildAsync()
    {
        await ExecuteAsync("DROP INDEX IF EXISTS held, ordered");
        await ExecuteAsync("CREATE INDEX ordered ON seats (upper(state), seat DESC)");
        const string Create = "CREATE UNIQUE INDEX held ON seats ((seat % 6) DESC) NULLS NOT DISTINCT WHERE state = 'held'";
        if (!await ExecuteAsync(Prng.Chance(0.5) ? Create : $"BEGIN; {Create}; COMMIT"))
        {
            return;
        }

        Run.World.Count(Built);
        for (var i = 0; i < 5; i++, await DelayAsync(1, 500))
        {
            await RequireZeroAsync(Duplicates);
            await RequireZeroAsync(Differences);
        }
    }

    // A build fails while two rows are equal.
    private async Task<bool> ExecuteAsync(string text)
    {
        Run.Note(text);
        return (await AskSqlAsync(s_table.Database, new(text, []))).IsOk;
    }

    private async Task RequireZeroAsync(string query)
    {
        var answer = await AskSqlAsync(s_table.Database, new(query, []));
        if (IsSqlDone(answer, query) && answer.Value!.Items[0].Rows[0][0].AsInt64() != 0)
        {
            Fail($"this query must return 0: {query}");
        }
    }
}
