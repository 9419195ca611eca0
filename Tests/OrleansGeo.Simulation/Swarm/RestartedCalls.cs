namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Requests and connections call code that needs more than their statements show, so that these restart. Each call logs a number, in a
/// table whose check calls a function. The log must have each acknowledged number once, and no number that was refused. A query of the
/// past must agree with the function that it calls.
/// </summary>
internal sealed class RestartedCalls : SwarmFeature
{
    private const string Logged = "restarted calls";
    private const string Banned = "rows refused by a function";
    private const string Past = "calls in the past";
    private const string Database = "calling";
    private const int BannedEvery = 7;

    private readonly List<long> _acknowledged = [];
    private readonly List<long> _refused = [];
    private long _numbers;
    private bool _exists;

    public override double Chance => 0.05;

    public override ulong FirstSeed => 12_000_001;

    public override IEnumerable<string> Events => [Logged, Banned, Past];

    public override async Task SetUpAsync()
    {
        await MustAsync((store, options) => store.CreateDatabaseAsync(new(Database, Run.Regions[0], Run.Regions), options, default));

        // This fails while the cluster has the previous version, in which a check cannot call a function.
        _exists = TookEffect(await AskSqlAsync(Database, new($"""
            CREATE TABLE rules (banned int PRIMARY KEY); INSERT INTO rules VALUES ({BannedEvery});
            CREATE FUNCTION is_allowed(n int) RETURNS bool LANGUAGE sql STABLE AS $$ SELECT bool_and(n % banned > 0) FROM rules $$;
            CREATE TABLE journal (n int PRIMARY KEY CHECK (is_allowed(n)), times int DEFAULT 1)
                LOCALITY {Pick(["REGIONAL", "GLOBAL", "REGIONAL BY ROW"])};
            CREATE FUNCTION log(int) RETURNS int LANGUAGE sql
                AS $$ INSERT INTO journal VALUES ($1) ON CONFLICT (n) DO UPDATE SET times = journal.times + 1 RETURNING n $$;
            CREATE SCHEMA other;
            CREATE FUNCTION other.hidden(n int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN public.log(n); END $$;
            CREATE FUNCTION unseen(n int) RETURNS int LANGUAGE plpgsql
                AS $$ BEGIN SET LOCAL search_path = other, public; RETURN hidden(n); END $$;
            CREATE FUNCTION after_read(n int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN PERFORM 1 FROM rules; RETURN unseen(n); END $$;
            CREATE FUNCTION run(n int, command text) RETURNS int LANGUAGE plpgsql
                AS $$ BEGIN PERFORM log(n); EXECUTE command; RETURN n; END $$;
            CREATE FUNCTION total() RETURNS bigint LANGUAGE plpgsql STABLE AS $$ BEGIN RETURN (SELECT count(*) FROM journal); END $$
            """, [])));
    }

    public override Task RunAsync() => !_exists ? Task.CompletedTask
        : Task.WhenAll(RepeatAsync(800, RequestAsync), RepeatAsync(800, ConnectAsync), RepeatAsync(2_000, ReadPastAsync));

    public override async Task CheckAsync()
    {
        var wrong = $"""
            SELECT 'ran twice', n FROM journal WHERE times > 1
            UNION ALL SELECT 'is lost', n FROM unnest({ArrayOf(_acknowledged)}) n WHERE n NOT IN (SELECT n FROM journal)
            UNION ALL SELECT 'has taken effect after its error', n FROM journal WHERE n = ANY ({ArrayOf(_refused)}) OR n % {BannedEvery} = 0
            """;
        if (_exists && await AskSqlAsync(Database, new(wrong, [])) is var answer && IsSqlDone(answer, wrong)
            && answer.Value!.Items[0].Rows is [var row, ..])
        {
            Fail($"a call {string.Join(": ", row)}");
        }
    }

    private static string ArrayOf(List<long> numbers) => $"ARRAY[{string.Join(',', numbers)}]::int[]";

    private string CallOf(long number, params string[] commands) =>
        Pick([$"SELECT log({number})", $"SELECT {Pick(["unseen", "after_read"])}({number})", $"SELECT run({number}, '{Pick(commands)}')"]);

    private async Task RequestAsync()
    {
        var (number, key) = (++_numbers, NewKey());
        var call = CallOf(number, "RESET ALL", "CREATE SCHEMA IF NOT EXISTS made");
        do
        {
            var answer = await AskSqlAsync(Database, new(call, []), key);
            Note(number, call, TookEffect(answer) ? null : answer.Error);
        }
        while (Prng.Chance(0.3));
    }

    private async Task ConnectAsync()
    {
        if (ConnectToAnyNode(Database) is { } connection)
        {
            var number = ++_numbers;
            var call = CallOf(number, "RESET ALL", "SELECT count(*) FROM pg_cursors", "CREATE SCHEMA IF NOT EXISTS made");
            var (first, last) = Prng.Chance(0.5) ? ("BEGIN; SELECT count(*) FROM rules", $"{call}; COMMIT") : ("SET app.n = 1", call);
            Note(number, call, (await connection.QueryAsync(first)).Error ?? (await connection.QueryAsync(last)).Error);
            await connection.CloseAsync();
        }
    }

    private void Note(long number, string call, GeoError? error)
    {
        switch (error is null ? null : Sql.SqlErrors.State(error))
        {
            case null:
                _acknowledged.Add(number);
                Run.World.Count(Logged);
                break;
            case "23514" when number % BannedEvery == 0:
                Run.World.Count(Banned);
                break;
            case "40001" or "40P01":
                _refused.Add(number);
                break;
            case ['0' or '2', ..] or ['4', '2', ..] or ['X', ..]:
                Fail($"{call} was refused: {error}");
                break;
        }
    }

    private async Task ReadPastAsync()
    {
        var time = Pick(["follower_read_timestamp()", "with_max_staleness('3s')"]);
        var query = $"SELECT count(*) - total() FROM journal AS OF SYSTEM TIME {time}";
        if (ConnectToAnyNode(Database) is { } connection && await connection.QueryAsync(query) is { Error: null } answer)
        {
            Run.World.Count(Past);
            if (answer.ToString() != "0")
            {
                Fail($"{query} returned {answer}");
            }
        }
    }
}
