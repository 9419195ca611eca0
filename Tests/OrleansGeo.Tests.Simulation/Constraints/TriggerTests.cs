using OrleansGeo.Localities;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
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
