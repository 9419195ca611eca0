using Npgsql;
using OrleansGeo.Cli;

namespace OrleansGeo.Tests.Api.Cli.Moving;

/// <summary>The things that happen to a source and to the command during a move, in a random order.</summary>
internal sealed class SourceEvents(TestMove move, PostgresServer postgres, Prng random)
{
    public const string Objects = $"""
        CREATE TYPE mood AS ENUM ('sad', 'ok');
        CREATE TABLE accounts (
            id serial PRIMARY KEY, mail text UNIQUE, born date, fee money DEFAULT '5', feeling mood, tags int[], notes text, score float8);
        CREATE INDEX ON accounts (born) WHERE feeling = 'ok';
        CREATE TABLE orders (account int REFERENCES accounts ON DELETE CASCADE, n int, total numeric NOT NULL, PRIMARY KEY (n, account));
        CREATE TABLE queue (id int PRIMARY KEY, job text);
        CREATE TABLE audit (account int, what text);
        ALTER TABLE audit REPLICA IDENTITY FULL;
        CREATE TABLE log (n int);
        CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql
            AS 'BEGIN INSERT INTO public.audit VALUES (OLD.id, TG_OP); RETURN NULL; END';
        CREATE TRIGGER note AFTER UPDATE OR DELETE ON accounts FOR EACH ROW EXECUTE FUNCTION note();
        CREATE FUNCTION tax(net int, rate int DEFAULT 16) RETURNS int LANGUAGE sql AS 'SELECT net * rate / 100';
        INSERT INTO accounts (mail, feeling) SELECT 'm' || n, 'ok' FROM generate_series(1, 40) n;
        UPDATE accounts SET notes = {MoveTests.Large} WHERE id % 9 = 0;
        INSERT INTO orders SELECT id, n, n / 8.0 FROM accounts, generate_series(1, 400) n;
        INSERT INTO queue SELECT n, 'job' FROM generate_series(1, 50) n
        """;

    /// <summary>The keys of the rows that the target cannot store.</summary>
    public const string OddRows = "SELECT id FROM accounts WHERE born > '9999-12-31' AND isfinite(born) OR array_ndims(tags) > 1";

    // In each statement, # stands for a random number from 1 to 40.
    private static readonly string[] s_writes =
    [
        "INSERT INTO accounts (mail) VALUES (gen_random_uuid())",
        "UPDATE accounts SET mail = NULL WHERE mail = 'm#'; UPDATE accounts SET mail = 'm#' WHERE id = # % 7",
        @"UPDATE accounts SET born = 'infinity', score = 'NaN', tags = '{NULL,#}', mail = E'\t\\N\n😀' || id, fee = -0.01 WHERE id = #",
        "UPDATE accounts SET score = 1e-310, born = '0001-01-01', feeling = 'sad' WHERE id % 9 = 0",
        "DELETE FROM accounts WHERE id = #",
        "UPDATE orders SET total = total + 0.10 WHERE n % 40 = #",
        "UPDATE orders SET n = n + (SELECT max(n) FROM orders) WHERE account = #",
        "INSERT INTO queue VALUES (#, 'new') ON CONFLICT (id) DO UPDATE SET job = 'again'; INSERT INTO log VALUES (#)",
        "DELETE FROM audit WHERE account = #",
    ];

    private static readonly string[] s_maintenance =
    [
        "VACUUM FULL accounts", "VACUUM FULL", "VACUUM (FREEZE, ANALYZE)", "REINDEX TABLE CONCURRENTLY accounts",
        "CLUSTER orders USING orders_pkey", "TRUNCATE queue", "TRUNCATE audit, log", "GRANT SELECT ON orders TO PUBLIC", "CHECKPOINT",
    ];

    // These change rows, or hide changes from the stream, and leave the dump of the schema as it is.
    private static readonly string[] s_hidden =
    [
        "ALTER TABLE orders ALTER total TYPE numeric USING total + #",
        "ALTER TABLE queue DROP job; ALTER TABLE queue ADD job text",
        "DROP TABLE queue; CREATE TABLE queue (id int PRIMARY KEY, job text); INSERT INTO queue VALUES (#, 'first')",
        "ALTER TABLE queue RENAME TO old; UPDATE old SET job = 'renamed #'; ALTER TABLE old RENAME TO queue",
        "ALTER TYPE mood RENAME VALUE 'ok' TO 'x'; ALTER TYPE mood RENAME VALUE 'sad' TO 'ok'; "
            + "UPDATE accounts SET feeling = 'ok' WHERE id < #; "
            + "ALTER TYPE mood RENAME VALUE 'ok' TO 'sad'; ALTER TYPE mood RENAME VALUE 'x' TO 'ok'",
        "DO $$BEGIN EXECUTE (SELECT format('ALTER PUBLICATION %s SET TABLE queue', pubname) FROM pg_publication); END$$",
    ];

    // Each statement, and the one that undoes it.
    private static readonly (string Do, string Undo)[] s_mistakes =
    [
        ("ALTER TABLE orders ALTER total DROP NOT NULL", "ALTER TABLE orders ALTER total SET NOT NULL"),
        ("ALTER TABLE orders ADD note text DEFAULT 'a'", "ALTER TABLE orders DROP note"),
        ("ALTER TABLE accounts ALTER fee SET DEFAULT '6'", "ALTER TABLE accounts ALTER fee SET DEFAULT '5'"),
        ("ALTER TABLE accounts DISABLE TRIGGER note", "ALTER TABLE accounts ENABLE TRIGGER note"),
        ("ALTER FUNCTION tax IMMUTABLE", "ALTER FUNCTION tax VOLATILE"),
        ("CREATE INDEX IF NOT EXISTS later ON log (n)", "DROP INDEX later"),
        ("UPDATE accounts SET born = '20221-03-01' WHERE id = #", "UPDATE accounts SET born = '2022-03-01' WHERE id = #"),
        ("UPDATE accounts SET tags = '{{1},{2}}' WHERE id = #", "UPDATE accounts SET tags = '{1,2}' WHERE id = #"),
    ];

    private static readonly string[] s_settings =
    [
        "DateStyle = 'SQL, DMY'", "DateStyle = 'ISO, DMY'", "IntervalStyle = iso_8601", "TimeZone = 'America/Santiago'",
        "search_path = other, public", "extra_float_digits = -3", "bytea_output = escape", "quote_all_identifiers = on",
        "default_transaction_isolation = 'repeatable read'", "standard_conforming_strings = off",
    ];

    private MoveProcess? _command;
    private string? _backup;

    /// <summary>What has happened.</summary>
    public List<string> Log { get; } = [];

    /// <summary>Starts the move, and returns when it has chosen its objects.</summary>
    public Task BeginAsync() => Start().SaysAsync("Creating the slot");

    /// <summary>Lets one thing happen, and then some writes. A command that has stopped may be started again.</summary>
    public async Task HappenAsync()
    {
        await (random.Below(12) switch
        {
            0 or 1 => RunAsync(Pick(s_maintenance)),
            2 => RunAsync(Pick(s_hidden)),
            3 => MakeMistakeAsync(),
            4 => RunAsync($"ALTER DATABASE {move.Name} SET {Pick(s_settings)}"),
            5 => DisturbSlotAsync(),
            6 => KillAsync(),
            7 => RestartSourceAsync(),
            _ => AwaitCommandAsync(),
        });
        await RunAsync(Pick(s_writes));
        await RunAsync(Pick(s_writes));
    }

    private T Pick<T>(T[] choices) => choices[random.Below(choices.Length)];

    private MoveProcess Start()
    {
        string[] options = ["--jobs", $"{1 + random.Below(3)}", "--split-megabytes", Pick(["0", "250"])];
        Log.Add($"geo move {string.Join(' ', options)}");
        return _command = move.Start(options);
    }

    // A statement may fail, as when its row or object is gone. Then it has changed nothing.
    private async Task RunAsync(string statement, int? number = null)
    {
        Log.Add(statement.Replace("#", $"{number ?? 1 + random.Below(40)}", StringComparison.Ordinal));
        try
        {
            await move.SourceAsync(Log[^1]);
        }
        catch (PostgresException failed)
        {
            Log[^1] += $" -- {failed.MessageText}";
        }
    }

    private async Task MakeMistakeAsync()
    {
        var (mistake, number) = (Pick(s_mistakes), 1 + random.Below(40));
        await RunAsync(mistake.Do, number);
        await RunAsync(Pick(s_writes));
        if (random.Below(2) == 0)
        {
            await AwaitCommandAsync();
        }

        if (random.Below(6) > 0)
        {
            await RunAsync(mistake.Undo, number);
        }
    }

    private async Task DisturbSlotAsync()
    {
        await KillAsync();
        await RunAsync(Pick(s_writes));
        var action = Pick(["pg_replication_slot_advance(slot_name, pg_current_wal_lsn())", "pg_drop_replication_slot(slot_name)"]);
        await RunAsync($"SELECT {action} FROM pg_replication_slots WHERE NOT temporary");
    }

    private async Task KillAsync()
    {
        Log.Add("kill");
        await CheckEndAsync();
        if (_command is not null)
        {
            await _command.KillAsync();
            _command = null;
        }
    }

    private Task RestartSourceAsync()
    {
        Log.Add(random.Below(3) switch { 0 => "crash", 1 when _backup is not null => "restore", _ => "stop and back up" });
        switch (Log[^1])
        {
            case "crash":
                postgres.Kill();
                break;
            case "restore":
                postgres.Kill();
                postgres.Restore(_backup!);
                break;
            default:
                postgres.Stop();
                _backup = postgres.BackUp();
                break;
        }

        postgres.Launch();
        return Task.CompletedTask;
    }

    // Waits until a command reaches some point or ends. A running one has passed these points, so the next events meet it at once.
    private async Task AwaitCommandAsync()
    {
        await CheckEndAsync();
        var (command, words) = (_command ?? Start(), Pick(["Copied ", MoveProcess.Following, MoveProcess.Following]));
        Log.Add($"wait for '{words}'");
        await Eventually.HoldsAsync(
            Log[^1], () => command.HasEnded || command.Output.Contains(words) || command.Output.Contains(MoveProcess.Following));
    }

    private async Task CheckEndAsync()
    {
        if (_command is { HasEnded: true } ended)
        {
            // A command that finds no source at its start ends with another code.
            await ended.EndsWithAsync(await ended.EndAsync() == ExitCodes.NoAnswer ? ExitCodes.NoAnswer : ExitCodes.Failed);
            _command = null;
        }
    }
}
