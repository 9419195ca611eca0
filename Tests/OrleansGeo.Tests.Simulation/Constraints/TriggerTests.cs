using OrleansGeo.Localities;
using OrleansGeo.Rights;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Constraints.ConstraintStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Constraints;

/// <summary>Tests what triggers.sql cannot compare with PostgreSQL. <see cref="WritePathTests"/> has the plain writes.</summary>
[Long]
public sealed class TriggerTests
{
    internal const string TakeLog = "WITH gone AS (DELETE FROM log RETURNING line) SELECT line FROM gone ORDER BY 1";

    private readonly ConstraintStory _story = new(880_081);

    internal static TableRef Items { get; } = new(SqlHost.Database, "items");

    private ScenarioHost Host => _story.Host;

    [Fact]
    [ShowsPlantedBug(TriggeredWriter.BugFiresTwice, "UPDATE")]
    public void A_repeated_request_fires_no_trigger_again()
    {
        Create();
        foreach (var node in (int[])[1, 1, 2, 7])
        {
            Ok(_story.Send(Items, Write(WriteKind.Put, 1, ("n", 5)), node, "once"));
            var refused = _story.Send(Items, Write(WriteKind.Put, 2, ("n", -3)), node, "refused").Error;
            Assert.Equal((TriggerErrors.Code, "-3 is negative"), (refused?.Code, refused?.Detail));
        }

        Assert.Equal("INSERT (1,5,1,6)", Log());
    }

    [Fact]
    public void A_repeated_import_fires_once_for_each_accepted_row()
    {
        Create();
        ImmutableArray<RowWrite> rows = [.. Enumerable.Range(0, 300).Select(id => Write(WriteKind.Put, id, ("n", id == 77 ? -1 : id)))];
        foreach (var node in (int[])[1, 2])
        {
            var done = Host.Ask(node, store => store.ImportRowsAsync(Items, rows, Patient with { IdempotencyKey = "once" }, default));
            Assert.Equal("23514 positive", Describe(Assert.Single(Ok(done).Failures).Error));
        }

        Assert.Equal("299; 299", Host.Query(1, "SELECT count(*) FROM log; SELECT sum(edits) FROM items").Text());
    }

    [Fact]
    public void Every_node_fires_a_new_trigger_for_a_table_that_it_has_written_before()
    {
        Create();
        Host.Expect("ok CREATE TABLE plain (id int PRIMARY KEY, n int); INSERT INTO plain VALUES (1, 0)");
        WriteEverywhere();
        Host.Expect("ok CREATE TRIGGER note AFTER UPDATE ON plain FOR EACH ROW EXECUTE FUNCTION note()");
        WriteEverywhere();
        Assert.Equal("18", Host.Query(1, "SELECT count(*) FROM log").Text());

        void WriteEverywhere()
        {
            for (var node = 9; node > 0; node--)
            {
                Ok(_story.Send(Items with { Table = "plain" }, Write(WriteKind.Put, 1, ("n", 1)), node));
                Ok(Host.Query(node, "UPDATE plain SET n = 2 WHERE id = 1"));
            }
        }
    }

    [Theory]
    [InlineData("REGIONAL")]
    [InlineData("REGIONAL BY ROW")]
    public void A_cascade_from_a_table_without_triggers_fires_them(string locality)
    {
        var parents = Items with { Table = "parents" };
        Create(locality);
        Host.Expect($"""
            ok CREATE TABLE parents (id int PRIMARY KEY) LOCALITY {locality}; INSERT INTO parents VALUES (5), (6)
            ok ALTER TABLE items ADD FOREIGN KEY (n) REFERENCES parents ON DELETE CASCADE
            ok CREATE TABLE parts (id int PRIMARY KEY REFERENCES items ON DELETE CASCADE) LOCALITY {locality}
            ok INSERT INTO items VALUES (1, 5), (2, 6); INSERT INTO parts VALUES (1); DELETE FROM log
            """);
        Assert.Equal("23503 items_n_fkey", Describe(_story.Send(Items, Write(WriteKind.Put, 3, ("n", 7))).Error));
        Ok(_story.Send(parents, Write(WriteKind.Delete, 5)));
        _story.Cluster.End(_story.Cluster.Do((store, options) => store.DeleteRowsAsync(parents, new([Value(6)], []), options, default)));
        Assert.Equal(("DELETE (1,5,1,6); DELETE (2,6,1,7)", ""), (Log(), Host.Query(1, "TABLE parts").Text()));
    }

    [Theory]
    [InlineData("BEFORE", "RETURN NULL", "0A000")]
    [InlineData("BEFORE", "NEW.id := 9", "0A000")]
    [InlineData("AFTER", "DELETE FROM items", "0A000")]
    [InlineData("BEFORE", "DELETE FROM items", "27000")]
    [InlineData("AFTER", "INSERT INTO late VALUES (9)", "23503")]
    [InlineData("AFTER", "CREATE TABLE other (id int)", "0A000")]
    public void A_refused_write_leaves_nothing_of_its_triggers(string timing, string step, string state)
    {
        Create();
        Host.Expect($"""
            ok INSERT INTO items VALUES (1, 5); DELETE FROM log; CREATE TABLE late (id int REFERENCES items INITIALLY DEFERRED)
            ok CREATE FUNCTION odd() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN {step}; RETURN NEW; END'
            ok CREATE TRIGGER odd {timing} UPDATE OF n ON items FOR EACH ROW EXECUTE FUNCTION odd()
            """);
        Assert.StartsWith(state, Describe(_story.Send(Items, Write(WriteKind.Merge, 1, ("n", 6))).Error), StringComparison.Ordinal);
        Ok(_story.Send(Items, Write(WriteKind.Merge, 1, ("edits", 0))));
        Assert.Equal("UPDATE (1,5,1,6) (1,5,2,7)", Log());
    }

    [Fact]
    public void The_commit_of_an_open_transaction_lists_only_its_own_rows()
    {
        Create();
        var id = Ok(Host.Ask(1, store => store.BeginTransactionAsync(Items.Database, new(), Patient, default))).Id;
        Step(new TransactionStep.Write([new(Items.Table, Write(WriteKind.Put, 1)), new(Items.Table, Write(WriteKind.Merge, 1, ("n", 1)))]));
        Assert.Single(((TransactionAnswer.Committed)Step(new TransactionStep.Commit())).Result.Writes);
        Assert.Equal("INSERT (1,,1,); UPDATE (1,,1,) (1,1,2,3)", Log());

        TransactionAnswer Step(TransactionStep step) =>
            Ok(Host.Ask(1, store => store.StepTransactionAsync(Items.Database, id, step, Patient, default)));
    }

    [Fact]
    public void A_deletion_by_a_filter_is_refused()
    {
        Create();
        var begun = Host.Ask(1, store => store.DeleteRowsAsync(Items, new([Value(1)], []), Patient, default));
        Assert.Equal(TriggerErrors.Code, begun.Error?.Code);
    }

    [Fact]
    public void Moves_rewrites_and_restores_keep_triggers_without_firing_them()
    {
        Create("REGIONAL BY ROW");
        Ok(_story.Send(Items, Write(WriteKind.Put, 1, ("n", 5)), 7));
        Host.Expect("""
            ok CREATE OR REPLACE TRIGGER note AFTER INSERT OR UPDATE ON items FOR EACH ROW WHEN (NEW.n > 0) EXECUTE FUNCTION note()
            notice ALTER TABLE items SET LOCALITY REGIONAL
            ok ALTER TABLE items ALTER id TYPE bigint USING id + 1
            """);
        _story.Cluster.BackUp(BackupStory.Spec("full"));
        _story.Cluster.End(_story.Cluster.BeginRestore("full", "other"));
        Assert.Equal("2; 2", Host.Define("UPDATE items SET n = 1 RETURNING edits; SELECT count(*) FROM log", "other").Text());
    }

    [Fact]
    public void A_large_write_fires_triggers_that_only_edit_its_rows()
    {
        Create();
        var connection = new SimSqlConnection(Host.StoreOf(new(1))!, SqlHost.Database) { Options = SqlHost.Patient };
        string Send(string text) => Host.Ask(1, _ => connection.QueryAsync(text)).Text;
        Send($"ALTER TABLE items DISABLE TRIGGER note; SET {LargeWriteRules.AlwaysSetting} = on");
        var before = Host.NodeOf(new(1)).System.FindTable(Items)!.Info.Id;

        Send("INSERT INTO items SELECT i, i FROM generate_series(1, 7) i");
        Send("UPDATE items SET n = 0 WHERE id > 2");

        Assert.Equal("15", Send("SELECT sum(total) FROM items"));
        Assert.NotEqual(before, Host.NodeOf(new(1)).System.FindTable(Items)!.Info.Id);
    }

    [Fact]
    public void A_node_that_was_cut_off_runs_no_replaced_function()
    {
        var story = new LockStory();
        var node = story.Followers[^1];
        const string Function = "FUNCTION mark() RETURNS trigger LANGUAGE plpgsql AS";
        Ok(story.Host.Query(LockStory.Europe, $"""
            CREATE {Function} 'BEGIN NEW.n := 1; RETURN NEW; END';
            CREATE TRIGGER mark BEFORE UPDATE ON items FOR EACH ROW EXECUTE FUNCTION mark()
            """));
        Assert.Equal("1", Update());

        story.ChangeBehind(node, $"CREATE OR REPLACE {Function} 'BEGIN NEW.n := 2; RETURN NEW; END'");

        Assert.Equal("2", Update());

        string Update() => story.Host.Query(node, "UPDATE items SET n = 0 WHERE id = 1 RETURNING n").Text();
    }

    [Fact]
    public void A_node_that_was_cut_off_fires_the_new_trigger_of_a_view()
    {
        var story = new LockStory();
        var node = story.Followers[^1];
        Ok(story.Host.Query(LockStory.Europe, """
            CREATE VIEW shown AS TABLE items;
            CREATE FUNCTION mark() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.n := 1; RETURN NEW; END'
            """));
        Assert.Equal("0", Update());

        story.ChangeBehind(node, "CREATE TRIGGER mark INSTEAD OF UPDATE ON shown FOR EACH ROW EXECUTE FUNCTION mark()");

        Assert.Equal("1", Update());

        string Update() => story.Host.Query(node, "UPDATE shown SET n = 0 WHERE id = 1 RETURNING n").Text();
    }

    [Fact]
    public void The_trigger_of_a_view_fires_once_for_a_repeated_request_and_is_restored()
    {
        const string Insert = "INSERT INTO counted VALUES (7)";
        Create();
        Host.Expect("""
            ok CREATE VIEW counted AS SELECT count(*) FROM items
            ok CREATE FUNCTION add() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO log (line) VALUES (NEW); RETURN NEW; END'
            ok CREATE TRIGGER add INSTEAD OF INSERT ON counted FOR EACH ROW EXECUTE FUNCTION add()
            """);
        Assert.All([1, 1, 7], node => Ok(Host.Ask(node, store => store.ExecuteSqlAsync(
            SqlHost.Database, new(Insert, []), ReadBound.Strong, Patient with { IdempotencyKey = "once" }, default))));
        Assert.Equal("(7)", Log());

        _story.Cluster.BackUp(BackupStory.Spec("full"));
        _story.Cluster.End(_story.Cluster.BeginRestore("full", "other"));
        Assert.Equal("(7)", Host.Define($"{Insert}; SELECT line FROM log", "other").Text());
    }

    [Fact]
    public void A_request_has_transition_tables_as_one_statement()
    {
        Host.Expect("""
            ok CREATE TABLE items (id int PRIMARY KEY, n int); CREATE TABLE log (line text)
            ok CREATE FUNCTION add() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO log SELECT sum(n) FROM added; RETURN NULL; END'
            ok CREATE TRIGGER add AFTER INSERT ON items REFERENCING NEW TABLE AS added EXECUTE FUNCTION add()
            """);
        Ok(_story.Send(Items, Write(WriteKind.Put, 0, ("n", 5))));
        ImmutableArray<RowWrite> rows = [.. Enumerable.Range(0, 4).Select(id => Write(WriteKind.Put, id, ("n", id)))];
        Assert.Empty(Ok(Host.Ask(1, store => store.ImportRowsAsync(Items, rows, Patient, default))).Failures);
        Assert.Equal("5; 6", Log());
    }

    [Fact]
    public void A_trigger_has_no_right_that_a_writer_lacks()
    {
        Host.Expect("""
            ok CREATE DATABASE other PRIMARY REGION "us-east1"
            ok CREATE TABLE items (id int PRIMARY KEY, code text, n bigint); CREATE TABLE log (line text)
            ok CREATE FUNCTION run() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN EXECUTE NEW.code INTO NEW.n; RETURN NEW; END'
            ok CREATE TRIGGER run BEFORE INSERT OR UPDATE ON items FOR EACH ROW EXECUTE FUNCTION run()
            """);
        (string Code, string Result)[] cases =
        [
            ("INSERT INTO log VALUES (1) RETURNING 7", "7"),
            ("SELECT count(*) FROM pg_database WHERE datname = 'other'", "0"),
            ("SELECT count(pg_stat_statements_reset())", "42501"),
        ];
        foreach (var (code, result) in cases)
        {
            var (bySql, byRest) = (Send(RightLevel.Write, code), _story.Send(Items, Write(WriteKind.Put, 1, ("code", code))));
            Assert.Equal(result, bySql.IsOk ? bySql.Text() : bySql.State());
            Assert.Equal(result, byRest.IsOk ? Host.Query(1, "SELECT n FROM items WHERE id = 1").Text() : Describe(byRest.Error));
        }

        Assert.Equal("42501", Send(RightLevel.Read, "SELECT 1").State());
        Assert.Equal("42501", Send(RightLevel.Write, "TRUNCATE log").State());
        Assert.Equal("0A000", Describe(_story.Send(Items, Write(WriteKind.Put, 1, ("code", "TRUNCATE log"))).Error));

        GeoResult<SqlResults> Send(RightLevel level, string code) => Host.Ask(1, store => store.ExecuteSqlAsync(
            SqlHost.Database, new($"UPSERT INTO items VALUES (2, $${code}$$) RETURNING n", []) { Rights = new(level, null) },
            ReadBound.Strong, Patient, default));
    }

    [Fact]
    public void Triggers_and_cascades_of_many_rows_do_not_hold_the_thread_of_a_node()
    {
        const int Rows = 10_000;
        Create();
        Host.Expect("""
            ok CREATE TABLE parts (id int PRIMARY KEY REFERENCES items ON DELETE CASCADE)
            ok CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'
            ok CREATE TRIGGER pass AFTER DELETE ON parts FOR EACH ROW EXECUTE FUNCTION pass()
            """);
        var connection = new SimSqlConnection(Host.StoreOf(new(1))!, SqlHost.Database) { Options = SqlHost.Patient };
        string Send(string text) => $"{Host.Ask(1, _ => connection.QueryAsync(text))}";

        Assert.Equal($"INSERT {Rows}", Send($"INSERT INTO items SELECT i, i FROM generate_series(1, {Rows}) i"));
        Assert.Equal($"INSERT {Rows}", Send("INSERT INTO parts SELECT id FROM items"));
        Assert.Equal($"UPDATE {Rows}", Send("UPDATE items SET n = 0"));
        Assert.Equal($"DELETE {Rows}", Send("DELETE FROM items"));
        var lines = string.Concat(Enumerable.Range(0, Rows).Select(static id => $"{id}\t0\t0\n"));
        Assert.Null(Host.Ask(1, _ => connection.CopyAsync("COPY items FROM STDIN", [lines])).Error);

        Assert.Equal($"{4 * Rows}; 0", Host.Query(1, "SELECT count(*) FROM log; SELECT count(*) FROM parts").Text());
        Assert.All(Host.Cluster.Cluster.Nodes.Values, static node => Assert.InRange(node.Scheduler!.LongestTurn.TotalMilliseconds, 0, 10));
    }

    /// <summary>Returns the statements for a table that counts the edits of its rows, refuses negative numbers, and keeps a log.</summary>
    internal static string Schema(string locality) => $"""
        CREATE TABLE items (id int PRIMARY KEY, n int, edits int, total int GENERATED ALWAYS AS (n + edits) STORED) LOCALITY {locality};
        CREATE TABLE log (id serial PRIMARY KEY, line text);
        CREATE FUNCTION edit() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.edits := coalesce(OLD.edits, 0) + 1; RETURN NEW; END';
        CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
            INSERT INTO log (line) VALUES (concat_ws(' ', TG_OP, OLD, NEW));
            IF NEW.n < 0 THEN RAISE '% is negative', NEW.n USING ERRCODE = '23514', CONSTRAINT = 'positive'; END IF;
            RETURN NULL; END $$;
        CREATE TRIGGER edit BEFORE INSERT OR UPDATE ON items FOR EACH ROW EXECUTE FUNCTION edit();
        CREATE TRIGGER note AFTER INSERT OR UPDATE OR DELETE ON items FOR EACH ROW EXECUTE FUNCTION note()
        """.ReplaceLineEndings(" ");

    private void Create(string locality = "REGIONAL") => Host.Expect($"ok {Schema(locality)}");

    private string Log() => Host.Query(1, TakeLog).Text();
}
