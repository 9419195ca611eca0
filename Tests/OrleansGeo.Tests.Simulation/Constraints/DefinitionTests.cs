using OrleansGeo.Localities;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Wire;
using static OrleansGeo.Tests.Simulation.Constraints.ConstraintStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Constraints;

/// <summary>Checks, declared types and defaults are validated, stored, and changed while their table is in use.</summary>
public sealed class DefinitionTests
{
    private static readonly TableSpec s_spec = Table(
        "Items", Column("k", DatumType.String), Column("n", DatumType.Int64, "int4"), Column("Note~", DatumType.String, "varchar(9)"));

    private readonly ConstraintStory _story = new(3802);

    [Fact]
    public void Invalid_definitions_are_refused_with_their_sqlstate()
    {
        (TableSpec Spec, string State)[] invalid =
        [
            (Checked("n >"), "42601"), (Checked("n"), "42804"), (Checked("other > 0"), "42703"), (Checked("n > $1"), "42P02"),
            (Checked("n > (SELECT 1)"), "0A000"), (Checked("n > random()"), "0A000"), (Checked("max(n) > 0"), "42803"),
            (Checked("date '2020-01-01' + n < 'today'"), "0A000"), (Checked($"k <> '{new string('x', 40_000)}'"), "54000"),
            (s_spec with { Checks = [new("c", "true"), new("c", "true")] }, "42710"),
            (Checked("region <> ''") with { Locality = new TableLocality.RegionalByRow("region") }, "0A000"),
            (With(Column("c", DatumType.Int64, "text")), "42804"), (With(Column("c", DatumType.Int64, "integr")), "42704"),
            (With(Column("c", DatumType.Int64, "int2") with { Default = Value(40_000) }), "22003"),
            (With(new("c", DatumType.Int64, DefaultFunction: "now()")), "42804"),
            (With(new("c", DatumType.Int64, DefaultFunction: "f()")), "42883"),
            (With(new("c", DatumType.String) { Sequence = new() }), "22023"),
            (With(new("c", DatumType.Int64) { Sequence = new(Increment: 0) }), "22023"),
            (With(Column("c", DatumType.Json, "text[]")) with { Indexes = [new("i", ["c"])] }, "0A000"),
            (s_spec with { Name = "_restoring-1" }, "42602"),
        ];
        Assert.All(invalid, one => Assert.Equal(
            one.State, Describe(_story.Cluster.Try((store, options) => store.CreateTableAsync("geo", one.Spec, options, default)).Error)));

        static TableSpec Checked(string expression) => s_spec with { Checks = [new("c", expression)] };
        static TableSpec With(ColumnSpec column) => s_spec with { Columns = s_spec.Columns.Add(column) };
    }

    [Fact]
    public void Checks_follow_renames_and_go_with_their_column()
    {
        var table = _story.Create(s_spec with { Checks = [new("a", """ "Items".N > 0 AND k <> 'n' """), new("b", "\"Note~\" <> k")] });
        Ok(_story.Alter(table, new TableAlteration.RenameColumn("n", "order")));
        Ok(_story.Alter(table, new TableAlteration.Rename("_moved")));
        table = table with { Table = "_moved" };
        Assert.Equal(
            ["\"order\" > 0 AND k <> 'n'::text", "\"Note~\" <> k"], _story.SpecOf(table).Checks.Select(static check => check.Expression));
        Assert.Equal("23514 a", Describe(_story.Send(table, Write(WriteKind.Put, "k", ("n", 0))).Error));

        Ok(_story.Alter(table, new TableAlteration.DropColumn("Note~")));
        _story.Cluster.Do((store, options) => store.DropTableAsync(table, options, default));
        _story.Cluster.Do((store, options) => store.UndropTableAsync(table, null, options, default));
        Assert.Equal("a", Assert.Single(_story.SpecOf(table).Checks).Name);
        Ok(_story.Alter(table, new TableAlteration.DropCheck("a")));
        Ok(_story.Send(table, Write(WriteKind.Put, "k", ("order", 0))));
        Assert.Equal("42704", Describe(_story.Alter(table, new TableAlteration.DropCheck("a")).Error));
    }

    [Fact]
    public void A_new_constraint_is_tested_on_the_rows_and_undone_if_it_fails()
    {
        var table = _story.Create(s_spec);
        Assert.Equal(
            OperationState.Done,
            _story.Cluster.Do((store, options) => store.AddCheckAsync(table, new("e", "n <> 7"), options, default)).State);
        var first = Write(WriteKind.Put, "a", ("n", 40_000), ("Note~", "ab  "));
        var version = Ok(_story.Send(table, first, 1, "first")).Version;
        Ok(_story.Send(table, Write(WriteKind.Put, "b", ("Note~", "ab  "))));

        Assert.Equal("failed: 23514", _story.AddCheck(table, "small", "n < 10"));
        Assert.Equal("failed: 22012", _story.AddCheck(table, "small", "n / 0 < 10"));
        Assert.Equal("failed: 22003", _story.SetType(table, "n", "smallint"));
        Assert.Equal("failed: 22001", _story.SetType(table, "Note~", "varchar(1)"));
        Assert.Equal("failed: 0A000", _story.SetType(table, "Note~", "varchar(2)"));
        Assert.Equal("refused: 0A000", _story.SetType(table, "n", "text"));
        Assert.Equal("refused: 42804", _story.SetType(table, "Note~", "integer"));
        Assert.Equal("failed: 23502", _story.Run((store, options) => store.ForbidNullAsync(table, "n", options, default)));
        Assert.Equal("failed: 23505", _story.Run(
            (store, options) => store.WorkOnIndexAsync(table, new IndexWork.Add(new("u", ["Note~"], Unique: true)), options, default)));
        Ok(_story.Send(table, first));

        Ok(_story.Send(table, Write(WriteKind.Merge, "a", ("n", 5))));
        Assert.Equal("ok ok", $"{_story.AddCheck(table, "small", "n < 10")} {_story.SetType(table, "n", "smallint")}");
        Assert.Equal(version, Ok(_story.Send(table, first, 5, "first")).Version);
        Assert.Equal("22003 n", Describe(_story.Send(table, first).Error));

        // As a numeric, 5 / 2 is not 2.
        Assert.Equal("ok failed: 23514", $"{_story.AddCheck(table, "half", "n / 2 = 2")} {_story.SetType(table, "n", "numeric")}");
        Ok(_story.Alter(table, new TableAlteration.DropCheck("half")));
        Assert.Equal("ok", _story.SetType(table, "n", "numeric(3,1)"));
        Assert.Equal(5.3m, Ok(_story.Send(table, Write(WriteKind.Increment, "a", ("n", 0.25m)))).Row!["n"].AsDecimal());
        Assert.Equal(
            OperationState.Done,
            _story.Cluster.Do((store, options) => store.SetSqlTypeAsync(table, "Note~", "text", options, default)).State);
    }

    [Fact]
    [Long]
    public void The_record_of_a_failed_validation_quotes_no_value()
    {
        var table = _story.Create(s_spec);
        Ok(_story.Send(table, Write(WriteKind.Put, "a", ("Note~", "secret"))));
        var operation = _story.Cluster.Do((store, options) => store.AddCheckAsync(table, new("c", "\"Note~\"::int > 0"), options, default));
        _story.Host.RunUntil(() => (operation = _story.Cluster.Get(operation)).Ended is not null, 120_000, "the operation did not end");
        Assert.Equal(("22P02", "the row a makes the check c fail with an error"), (operation.FailureSqlState, operation.Failure));
    }

    [Fact]
    [Long]
    [ShowsPlantedBug(RowConstraints.BugIgnoresPendingChecks, "a write violated a check that was being added")]
    public void A_check_is_never_added_over_a_concurrent_violation()
    {
        // The node of the job is far from the table, so the writers in its home have time between the steps.
        var home = _story.Cluster.FarRegion;
        var (table, isOver, refused) = (_story.Create(s_spec with { Locality = new TableLocality.Regional(home) }), false, 0);
        var isRead = false;
        _story.Host.Cluster.Net.Loses = (_, message) =>
        {
            isRead |= message is RangeReply { Outcome: RangeOutcome.Scanned { Strong: false } };
            return false;
        };
        foreach (var node in ScenarioHost.NodesOf(home))
        {
            _story.Host.Begin(() => ViolateAsync(node));
        }

        var outcome = _story.AddCheck(table, "positive", "n > 0");
        isOver = true;
        _story.Host.RunFor(1_000);
        Assert.True(_story.Cluster.Rows(table).Count == 0, "a write violated a check that was being added");
        Assert.Equal(("ok", true), (outcome, refused > 0));

        // The writers begin when the range has answered the scan of the job.
        async Task ViolateAsync(NodeId node)
        {
            while (!isOver)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(10), _story.Host.Time);
                var put = Write(WriteKind.Put, $"w{node}", ("n", 0));
                if (isRead && !(await _story.Host.StoreOf(node)!.WriteRowAsync(table, put, Patient, default)).IsOk)
                {
                    refused++;
                }
            }
        }
    }

    [Fact]
    [Long]
    public void Existing_rows_get_a_stable_default_of_one_moment()
    {
        var table = _story.Create(s_spec);
        Ok(_story.Send(table, Write(WriteKind.Put, "old")));
        Assert.Equal("ok", Add(new("at", DatumType.Timestamp, Nullable: false, DefaultFunction: "now()")));
        Assert.Equal("0A000", Add(new("r", DatumType.Float64, DefaultFunction: "random()")));
        Assert.Equal("0A000", Add(new("s", DatumType.Int64) { Sequence = new() }));
        var then = At("old");
        _story.Host.RunFor(1_000);
        Ok(_story.Send(table, Write(WriteKind.Put, "new")));
        Assert.Equal(then, At("old"));
        Assert.InRange(At("new") - then, 1, 5);

        string Add(ColumnSpec column) =>
            Describe(_story.Cluster.Try((store, options) => store.ChangeTableAsync(table, new([column]), options, default)).Error);
        long At(string key) => Ok(_story.Host.Read(1, table, key)).Row["at"].AsTimestamp().UnixSeconds;
    }

    [Fact]
    public void New_fields_cross_the_wire_and_older_clients_do_without()
    {
        var id = new ColumnSpec("id", DatumType.Int64, Nullable: false) { SqlType = "integer", Sequence = new(Start: 5), Hidden = true };
        var index = new IndexSpec("u", ["id"], Unique: true) { Role = IndexRole.Unique };
        var table = new TableRef("geo", "t");
        Call(new Requests.CreateTable("geo", Table("t", id) with { Checks = [new("c", "id > 0")], PrimaryKeyName = "pk" }));
        Call(new Requests.ChangeTable(table, new([Column("v", DatumType.String, "character varying(3)")])));
        Call(new Requests.WorkOnIndex(table, new IndexWork.Add(index)));

        var spec = Call(new Requests.GetTable(table, ReadBound.Strong)).Spec;
        Assert.Equal(
            (id, "character varying(3)", "c", "pk", IndexRole.Unique),
            (spec.Columns[0], spec.Columns[1].SqlType, spec.Checks[0].Name, spec.PrimaryKeyName, spec.Indexes[0].Role));
        spec = Call(new Requests.GetTable(table, ReadBound.Strong), SinceAttribute.First).Spec;
        Assert.Equal((null, true, IndexRole.Index), (spec.Columns[0].SqlType, spec.Checks.IsEmpty, spec.Indexes[0].Role));

        T Call<T>(Requests.StoreRequest<T> request, byte fields = SinceAttribute.Newest)
            where T : class
        {
            var bytes = StoreWire.EncodeRequest(request, Patient with { FieldVersion = fields });
            return Ok(StoreWire.ReadAnswer(
                _story.Host.Ask(1, store => StoreWire.AnswerAsync(store, StoreArea.Catalog, bytes, default)),
                request.Operation.ReadResult));
        }
    }
}
