using OrleansGeo.Localities;
using OrleansGeo.Schema.Backups;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Retention;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Constraints.ConstraintStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Constraints;

/// <summary>Sequences and the current time as defaults: no value is handed out twice, and no request makes two rows.</summary>
public sealed class SequenceTests
{
    private static readonly ColumnSpec s_id = new("id", DatumType.Int64) { SqlType = "smallint", Sequence = new() };

    private static readonly TableSpec s_spec =
        Table("orders", s_id, Column("v", DatumType.String), new("at", DatumType.Timestamp, DefaultFunction: "now()"));

    private static readonly RowWrite s_insert = Write(WriteKind.Insert, null, ("v", "x"));

    private readonly ConstraintStory _story = new(3803);

    [Theory]
    [Long]
    [InlineData("regional")]
    [InlineData("by row")]
    [InlineData("time")]
    [ShowsPlantedBug(DefaultsNote.BugGeneratesAgain, "a repeated request has made another row", "regional")]
    public void A_request_that_is_repeated_through_other_nodes_makes_its_rows_once(string kind)
    {
        var table = _story.Create(kind switch
        {
            "by row" => s_spec with { Locality = new TableLocality.RegionalByRow("region") },
            "time" => s_spec with
            {
                Columns = s_spec.Columns.SetItem(0, new("id", DatumType.String, DefaultFunction: "now()::text || random()")),
            },
            _ => s_spec,
        });
        var transaction = new TransactionRequest(
            TransactionIsolation.Serializable, [], [], [new(table.Table, s_insert), new(table.Table, s_insert)]);
        foreach (var node in (int[])[1, 7, 4, 1])
        {
            Ok(_story.Send(table, s_insert, node, "single"));
            Ok(_story.Host.Ask(node, store => store.TransactAsync(table.Database, transaction, Named("transaction"), default)));
            Assert.All(
                Ok(_story.Host.Ask(node, store => store.WriteRowsAsync(table, [s_insert, s_insert], Named("batch"), default))).Items,
                static written => Ok(written));
            var import = Ok(_story.Host.Ask(node, store => store.ImportRowsAsync(table, [s_insert, s_insert], Named("import"), default)));
            Assert.Equal(2, import.Created);
            Assert.True(_story.Cluster.Rows(table).Count == 7, "a repeated request has made another row");
        }

        Assert.Equal("idempotency-mismatch", _story.Send(table, Write(WriteKind.Insert, null, ("v", "y")), 8, "single").Error?.Code);

        static RequestOptions Named(string key) => Patient with { IdempotencyKey = key };
    }

    [Fact]
    public void Values_ascend_without_gaps_and_concurrent_callers_share_writes()
    {
        var (table, ids) = (_story.Create(s_spec), new List<long>());
        Assert.Equal([1, 2, 3], [Insert(table, 1), Insert(table, 7), Insert(table, 4)]);
        var before = _story.Host.LogEndOf(table).Value;
        for (var i = 0; i < 50; i++)
        {
            _story.Host.Begin(async () =>
                ids.Add(Ok(await _story.Host.StoreOf(new(2))!.WriteRowAsync(table, s_insert, Patient, default)).Key[0].AsInt64()));
        }

        _story.Host.RunUntil(() => ids.Count == 50, 30_000, "the inserts did not end");
        Assert.Equal(Enumerable.Range(4, 50).Select(static id => (long)id), ids.Order());
        Assert.InRange(_story.Host.LogEndOf(table).Value - before, 1, 60);

        var open = Ok(_story.Host.Ask(1, store => store.BeginTransactionAsync(table.Database, new(), Patient, default))).Id;
        var step = new TransactionStep.Write([new(table.Table, s_insert)]);
        var written = Ok(_story.Host.Ask(1, store => store.StepTransactionAsync(table.Database, open, step, Patient, default)));
        Assert.Equal(54, ((TransactionAnswer.Written)written).Keys[0][0].AsInt64());
        var plan = Ok(_story.Host.Ask(7, store => store.ExplainAsync(new ExplainRequest.Write(table, [s_insert]), Patient, default)));
        Assert.Equal(plan.RoundTrips, _story.Send(table, s_insert, 7).Meta.RoundTrips);
    }

    [Fact]
    public void A_sequence_ends_with_its_type_and_a_new_one_begins_again()
    {
        var table = _story.Create(s_spec with { Columns = s_spec.Columns.SetItem(0, s_id with { Sequence = new(Start: 32_766) }) });
        Assert.Equal(32_766, Insert(table, 1));
        Assert.Equal(32_767, Ok(_story.Send(table, s_insert, 1, "last")).Key[0].AsInt64());
        Assert.Equal("2200H id", Describe(_story.Send(table, s_insert).Error));
        Assert.Equal(32_767, Ok(_story.Send(table, s_insert, 2, "last")).Key[0].AsInt64());
        Assert.Equal("ok", _story.SetType(table, "id", "integer"));
        Assert.InRange(Insert(table, 1), 32_768, 32_770);

        Ok(_story.Alter(table, new TableAlteration.SetSequence("id", null)));
        Assert.Equal("23502 id", Describe(_story.Send(table, s_insert).Error));
        Ok(_story.Alter(table, new TableAlteration.SetSequence("id", new(Start: -1, Increment: -2))));
        Assert.Equal([-1, -3], [Insert(table, 1), Insert(table, 2)]);
    }

    [Fact]
    [Long]
    public void A_counter_survives_crashes_splits_renames_and_changes_of_locality()
    {
        var table = _story.Create(s_spec with { Indexes = [new("by-v", ["v"])] });
        List<long> ids = [Insert(table, 1)];
        var range = _story.Host.RangeOf(table).Id.Value;
        _story.Cluster.Do((store, options) => store.SplitRangeAsync(range, [Value(2)], options, default));
        var leader = _story.Host.LeaseholderOf(table);
        _story.Host.Crash([leader]);
        ids.Add(Insert(table, 7));
        _story.Host.Restart([leader]);
        _story.Host.AwaitReady();
        Ok(_story.Alter(table, new TableAlteration.RenameColumn("id", "number")));
        TableLocality[] localities = [new TableLocality.RegionalByRow("region"), new TableLocality.Regional(BackupStory.Europe)];
        foreach (var locality in localities)
        {
            Assert.Equal("ok", _story.Run((store, options) => store.MoveTableAsync(table, new(locality), options, default)));
            ids.AddRange(Insert(table, 4), Insert(table, 7), Insert(table, 4));
        }

        var scan = new ScanRequest([], null, null, [], false, 100, null);
        Assert.Equal(ids.Count, ids.Distinct().Count());
        Assert.Equal(
            ids.Count, _story.Cluster.Do((store, options) => store.CountRowsAsync(table, scan, ReadBound.Strong, options, default)).Rows);
        var verify = _story.Cluster.Do((store, options) => store.WorkOnIndexAsync(table, new IndexWork.Verify("by-v"), options, default));
        Assert.Equal(0, _story.Cluster.End(verify).Faults);
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(SavedSequences.BugBeginsAgain, "row-exists")]
    public void Restored_and_copied_tables_keep_their_checks_and_continue_their_sequences()
    {
        var table = _story.Create(s_spec with { Checks = [new("named", "orders.v <> ''")] });
        Assert.Equal([1, 2], [Insert(table, 1), Insert(table, 1)]);
        _story.Cluster.BackUp(BackupStory.Spec("b"));
        _story.Cluster.End(_story.Cluster.BeginRestore("b", "restored"));
        Assert.Equal("ok", _story.Run((store, options) => store.CopyTableAsync(table, "Copy", null, options, default)));
        Assert.All([table with { Database = "restored" }, table with { Table = "Copy" }], other =>
        {
            Assert.Equal(3, Insert(other, 1));
            Assert.Equal("23514 named", Describe(_story.Send(other, Write(WriteKind.Insert, null, ("v", ""))).Error));
        });
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(Sequences.BugKeepsCache, "row-exists")]
    public void All_nodes_drop_their_cached_values_before_setval_returns()
    {
        var table = _story.Create(s_spec with { Locality = new TableLocality.RegionalByRow("region") });
        Assert.Equal(1, Insert(table, 7));
        Ok(_story.Host.Query(1, "INSERT INTO orders (id) VALUES (2), (1000); SELECT setval('orders_id_seq', max(id)) FROM orders"));
        Assert.Equal(1_001, Insert(table, 7));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(Schema.SequenceAdvance.BugKeepsCaches, "Expected: 257")]
    public void No_node_hands_out_a_cached_number_that_an_import_has_passed()
    {
        var table = _story.Create(s_spec with { Locality = new TableLocality.RegionalByRow("region") });
        Assert.Equal(1, Insert(table, 7));
        Assert.False(Ok(_story.Host.Ask(1, store => store.AdvanceSequenceAsync(table, "id", 100, SqlHost.Patient, default))).WasMoved);
        Assert.Equal(257, Insert(table, 7));
    }

    [Fact]
    [Long]
    public void Imports_that_advance_a_sequence_at_once_do_not_add_their_distances()
    {
        var table = _story.Create(s_spec);
        Assert.Equal(1, Insert(table, 1));
        Ok(_story.Host.Ask(7, async store =>
        {
            var far = store.AdvanceSequenceAsync(table, "id", 30_000, SqlHost.Patient, default);
            Ok(await store.AdvanceSequenceAsync(table, "id", 20_000, SqlHost.Patient, default));
            return await far;
        }));
        Assert.Equal(30_001, Insert(table, 1));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(Schema.ColumnChanges.BugKeepsCounter, "Expected: 1000")]
    public void A_restart_drops_all_caches_happens_once_and_is_restored()
    {
        var table = _story.Create(s_spec with { Locality = new TableLocality.RegionalByRow("region") });
        Assert.Equal(1, Insert(table, 7));
        Restart(1, "a", 1_000);
        Assert.Equal(1_000, Insert(table, 7));
        Restart(4, "a", 1_000);
        Assert.Equal(1_001, Insert(table, 7));

        // No value is taken before the backup, so the new counter does not exist yet.
        Restart(1, "b", 5_000);
        _story.Cluster.BackUp(BackupStory.Spec("b"));
        _story.Cluster.End(_story.Cluster.BeginRestore("b", "restored"));
        Assert.Equal(5_000, Insert(table with { Database = "restored" }, 1));

        void Restart(int node, string key, int value) => Ok(_story.Host.Ask(node, store => store.ExecuteSqlAsync(
            table.Database, new($"ALTER TABLE orders ALTER id RESTART {value}", []), ReadBound.Strong,
            SqlHost.Patient with { IdempotencyKey = key }, default)));
    }

    [Fact]
    [Long]
    public void A_key_that_has_expired_gets_new_values()
    {
        var table = _story.Create(s_spec);
        Assert.Equal(1, Ok(_story.Send(table, s_insert, 1, "daily")).Key[0].AsInt64());
        Skip(23);
        Assert.Equal(1, Ok(_story.Send(table, s_insert, 2, "daily")).Key[0].AsInt64());
        Skip(2);
        Assert.NotEqual(1, Ok(_story.Send(table, s_insert, 3, "daily")).Key[0].AsInt64());

        void Skip(int hours)
        {
            Assert.All(_story.Host.Nodes, node => _story.Host.Cluster.JumpClock(node, hours * 3_600_000L));
            _story.Host.RunFor(RetentionStory.CollectedWithinMs);
        }
    }

    private long Insert(TableRef table, int node) => Ok(_story.Send(table, s_insert, node)).Key[0].AsInt64();
}
