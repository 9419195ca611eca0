using OrleansGeo.Localities;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Constraints.ConstraintStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>An upsert sets its columns and keeps the others, in every kind of table and on every path that takes it.</summary>
public sealed class UpsertTests(ITestOutputHelper output)
{
    private const string Europe = "europe-west1";
    private const string Columns = "id int PRIMARY KEY, city text, name text DEFAULT 'nobody'";
    private static readonly TableRef s_table = new(SqlHost.Database, "t");
    private readonly ScenarioHost _host = new(34, syncMicros: 200);
    private int _requests;

    [Theory]
    [InlineData(")")]
    [InlineData(", UNIQUE (city, name))")]
    [InlineData(") LOCALITY REGIONAL BY ROW")]
    [InlineData(") LOCALITY GLOBAL")]
    [ShowsPlantedBug(RowUpsert.BugResetsOtherColumns, "nobody", ")")]
    public void Existing_row_keeps_its_other_columns_and_new_row_gets_defaults(string end)
    {
        Sql($"CREATE TABLE t ({Columns}, doc jsonb, n serial, at timestamptz DEFAULT now(), token uuid DEFAULT gen_random_uuid(){end}");
        foreach (var (path, send) in Paths())
        {
            Sql("""DELETE FROM t; INSERT INTO t VALUES (1, 'Oslo', 'Ada', '{"a": 1}', -1), (2, 'Rome', 'Bob', NULL, -2)""");
            var before = Sql("SELECT n, at, token FROM t ORDER BY id");
            Assert.Empty(send([Upsert(1, ("doc", Datum.FromJson("""{"b":2}"""))), Upsert(2, ("city", null)), Upsert(3, ("city", "Bern"))]));
            Assert.Equal(
                $"{path}: 1,Oslo,Ada,{{\"b\": 2}}; 2,Bob; 3,Bern,nobody",
                $"{path}: {Sql("SELECT concat_ws(',', id, city, name, doc) FROM t ORDER BY id")}");
            Assert.Equal(before, Sql("SELECT n, at, token FROM t WHERE id < 3 ORDER BY id"));
            Assert.Equal("3", Sql("SELECT id FROM t WHERE n > 0 AND at IS NOT NULL AND token IS NOT NULL"));
        }
    }

    [Theory]
    [InlineData(")")]
    [InlineData(", UNIQUE (city))")]
    [InlineData(") LOCALITY REGIONAL BY ROW")]
    [InlineData("); CREATE TRIGGER g BEFORE INSERT OR UPDATE ON t FOR EACH ROW EXECUTE FUNCTION same()")]
    public void Only_a_new_row_fails_without_a_required_column(string end)
    {
        Sql("CREATE FUNCTION same() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'");
        Sql($"CREATE TABLE t (id int PRIMARY KEY, city text, doc jsonb, name text NOT NULL{end}");
        foreach (var (_, send) in Paths())
        {
            Sql("""DELETE FROM t; INSERT INTO t VALUES (1, 'Oslo', '{"a": 1}', 'Ada'), (4, 'Rome', NULL, 'Dan')""");
            var failures = send(
            [
                Upsert(1, ("doc", Datum.FromJson("""{"b":2}"""))), Upsert(2, ("city", "Bern")), Upsert(3, ("name", "Cy")),
                Upsert(4, ("name", null)),
            ]);
            Assert.Equal(["1 missing-column 23502 name", "3 null-not-allowed 23502 name"], failures);
            Assert.Equal("""1,Oslo,{"b": 2},Ada; 3,Cy; 4,Rome,Dan""", Sql("SELECT concat_ws(',', id, city, doc, name) FROM t ORDER BY id"));
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData(", UNIQUE (span)")]
    public void Checks_and_generated_columns_see_the_stored_values(string index)
    {
        Sql("CREATE TABLE t (id int PRIMARY KEY, low int, high int DEFAULT 10, span int GENERATED ALWAYS AS (high - low) STORED, "
            + $"CONSTRAINT ordered CHECK (low <= high){index})");
        foreach (var (_, send) in Paths())
        {
            Sql("DELETE FROM t; INSERT INTO t VALUES (1, 0, 100), (2, 0, 2), (3, 1, 100), (6, 0, 1)");
            var failures = send(
            [
                Upsert(1, ("low", 5)), Upsert(2, ("low", 5)), Upsert(3, ("low", 50)), Upsert(4, ("low", 5)), Upsert(5, ("low", 50)),
                Upsert(6, ("low", 2), ("high", 9), ("span", 0)),
            ]);
            Assert.Equal(["1 check-violation 23514 ordered", "4 check-violation 23514 ordered"], failures);
            Assert.Equal("1 5 100 95; 2 0 2 2; 3 50 100 50; 4 5 10 5; 6 2 9 7", Sql("SELECT * FROM t ORDER BY id"));
        }
    }

    [Theory]
    [InlineData("UNIQUE INDEX ON t (city, name)")]
    [InlineData("UNIQUE INDEX ON t ((id / (length(name) - 6 + id % 2)))")]
    [ShowsPlantedBug(PlannedRequests.BugRefusesUnreadRow, "23505", "UNIQUE INDEX ON t (city, name)")]
    public void Row_that_is_not_visible_nearby_is_not_refused_for_the_defaults_of_a_new_one(string index)
    {
        Sql($"CREATE TABLE t ({Columns}) LOCALITY REGIONAL BY ROW");
        Sql($"CREATE {index}");
        Sql("INSERT INTO t VALUES (1, 'Rome', 'nobody'), (2, 'Oslo', 'Bob')");

        var failures = Import(7, [Upsert(2, ("city", "Rome"))]).Failures;

        Assert.Empty(Describe(failures.Select(static one => (one.Position, (GeoError?)one.Error))));
        Assert.Equal("1 Rome nobody; 2 Rome Bob", Sql("SELECT id, city, name FROM t ORDER BY id"));
        Assert.Equal(0, Assert.Single(Import(7, [Upsert(4, ("city", "Rome"))]).Failures).Position);
    }

    [Fact]
    public void Triggers_see_an_update_of_the_given_columns_or_an_insert()
    {
        Sql($"""
            CREATE TABLE t ({Columns}, at timestamptz DEFAULT now()); CREATE TABLE log (line text PRIMARY KEY);
            CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$
            BEGIN INSERT INTO log VALUES (concat_ws(',', TG_NAME, TG_OP, NEW.id, NEW.city, NEW.name)); RETURN NEW; END $$;
            CREATE TRIGGER every BEFORE INSERT OR UPDATE ON t FOR EACH ROW EXECUTE FUNCTION note();
            CREATE TRIGGER others AFTER UPDATE OF name, at ON t FOR EACH ROW EXECUTE FUNCTION note()
            """);
        foreach (var (_, send) in Paths())
        {
            Sql("DELETE FROM t; INSERT INTO t VALUES (1, 'Oslo', 'Ada'); DELETE FROM log");
            Assert.Empty(send([Upsert(1, ("city", "Rome")), Upsert(2, ("city", "Bern"))]));
            Assert.Equal("every,INSERT,2,Bern,nobody; every,UPDATE,1,Rome,Ada", Sql("SELECT line FROM log ORDER BY 1"));
        }
    }

    [Fact]
    public void Foreign_keys_hold_for_given_values_and_for_defaults_of_new_rows()
    {
        Sql("CREATE TABLE p (id int PRIMARY KEY); INSERT INTO p VALUES (1)");
        Sql("CREATE TABLE t (id int PRIMARY KEY, city text, up int DEFAULT 9 REFERENCES p)");
        foreach (var (_, send) in Paths())
        {
            Sql("DELETE FROM t; INSERT INTO t VALUES (1, 'Oslo', 1), (3, 'Rome', 1)");
            Assert.Equal(
                ["1 foreign-key-violation 23503 t_up_fkey", "2 foreign-key-violation 23503 t_up_fkey"],
                send([Upsert(1, ("city", "Bern")), Upsert(2, ("city", "Bern")), Upsert(3, ("up", 9))]));
            Assert.Equal("1 Bern 1; 3 Rome 1", Sql("SELECT * FROM t ORDER BY id"));
        }
    }

    [Fact]
    public void Row_moves_only_if_the_upsert_names_another_region()
    {
        Sql($"CREATE TABLE t ({Columns}, region text DEFAULT 'us-west1') LOCALITY REGIONAL BY ROW AS region");
        foreach (var (_, send) in Paths())
        {
            Sql($"DELETE FROM t; INSERT INTO t SELECT id, 'Oslo', 'Ada', '{Europe}' FROM generate_series(1, 3) id");
            Assert.Empty(send([Upsert(1, ("city", "Rome")), Upsert(2, ("region", null)), Upsert(3, ("region", "us-east1")), Upsert(4)]));
            Assert.Equal(
                $"1 Ada {Europe}; 2 Ada {Europe}; 3 Ada us-east1; 4 nobody us-west1", Sql("SELECT id, name, region FROM t ORDER BY id"));
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData(" NOT NULL")]
    public void Computed_region_follows_the_resulting_row(string required)
    {
        Sql($"""
            CREATE TABLE t (id int PRIMARY KEY, city text DEFAULT 'Reno', name text{required}, region crdb_internal_region AS (
                CASE WHEN city = 'Oslo' THEN '{Europe}' WHEN city = 'Reno' THEN 'us-west1' ELSE 'us-east1' END) STORED
            ) LOCALITY REGIONAL BY ROW
            """);
        foreach (var (_, send) in Paths())
        {
            Sql("DELETE FROM t; INSERT INTO t (id, city, name) VALUES (1, 'Oslo', 'Ada'), (2, 'Oslo', 'Bob')");
            Assert.Empty(send(
            [
                Upsert(1, ("name", "Eve")), Upsert(2, ("city", "Troy")), Upsert(3, ("name", "Cy")),
                Upsert(4, ("city", "Oslo"), ("name", "Dan")),
            ]));
            Assert.Equal(
                $"1,Oslo,Eve,{Europe}; 2,Troy,Bob,us-east1; 3,Reno,Cy,us-west1; 4,Oslo,Dan,{Europe}",
                Sql("SELECT concat_ws(',', id, city, name, region) FROM t ORDER BY id"));
        }
    }

    [Theory]
    [InlineData(")")]
    [InlineData(", UNIQUE (city, name))")]
    [InlineData(") LOCALITY GLOBAL")]
    public void Expired_row_counts_as_new_and_leaves_no_value(string end)
    {
        Sql($"CREATE TABLE t ({Columns}, until timestamptz{end}");
        Ok(_host.Ask(1, store => store.SetExpiryAsync(s_table, new("until", TimeSpan.Zero), SqlHost.Patient, default)));
        Sql("INSERT INTO t VALUES (1, 'Oslo', 'Ada', now() + '2 s'), (2, 'Oslo', 'Bob', now() + '1 day')");
        _host.RunFor(3_000);
        var imported = Import(1, [Upsert(1, ("city", "Rome")), Upsert(2, ("city", "Rome"))]);
        Assert.Equal((1, 1), (imported.Created, imported.Replaced));
        Assert.Equal("1,nobody,t; 2,Bob,f", Sql("SELECT concat_ws(',', id, name, until IS NULL) FROM t ORDER BY id"));
    }

    [Fact]
    public void Column_that_was_added_keeps_its_default_or_its_null()
    {
        Sql($"CREATE TABLE t ({Columns}); INSERT INTO t (id) VALUES (1), (2), (3)");
        Sql("ALTER TABLE t ADD COLUMN level int DEFAULT 5");
        Sql("ALTER TABLE t ALTER COLUMN level SET DEFAULT 7; UPDATE t SET level = NULL WHERE id = 2");
        Import(1, [Upsert(1), Upsert(2), Upsert(3, ("level", null)), Upsert(4)]);
        Assert.Equal("1,5; 2; 3; 4,7", Sql("SELECT concat_ws(',', id, level) FROM t ORDER BY id"));
    }

    [Theory]
    [InlineData(")")]
    [InlineData(", CHECK (city <> name))")]
    [InlineData(", UNIQUE (id, city))")]
    public void Repeated_import_writes_nothing_and_has_the_same_counts(string end)
    {
        Sql($"CREATE TABLE t ({Columns}{end}; INSERT INTO t SELECT id, 'Oslo', 'Ada' FROM generate_series(0, 29) id");
        var first = Import(4, Cities(50), "once");
        Sql("UPDATE t SET city = 'Bern' WHERE id IN (0, 40); DELETE FROM t WHERE id IN (1, 41)");
        Sql("ALTER TABLE t ADD COLUMN level int");
        var again = Import(7, Cities(50), "once");
        Assert.Equal([(20, 30, first.Version)], new[] { first, again }.Select(one => (one.Created, one.Replaced, one.Version)).Distinct());
        Assert.Equal("Bern 2; Rome 46", Sql("SELECT city, count(*) FROM t GROUP BY 1 ORDER BY 1"));
    }

    [Theory]
    [InlineData(")")]
    [InlineData(", at timestamptz DEFAULT now())")]
    [InlineData(", UNIQUE (id, city))")]
    [InlineData(") LOCALITY REGIONAL BY ROW")]
    [InlineData(") LOCALITY GLOBAL")]
    public void Upserts_from_another_region_cost_no_more_than_puts(string end)
    {
        Sql($"CREATE TABLE t ({Columns}{end}");
        Import(7, [Upsert(-1)]);
        var (puts, upserts) = (Costs(WriteKind.Put, from: 0), Costs(WriteKind.Upsert, from: 1_000));
        output.WriteLine($"round trips for new and for existing rows: puts {puts}, upserts {upserts}");
        Assert.Equal(puts, upserts);

        (int New, int Existing) Costs(WriteKind kind, int from)
        {
            ImmutableArray<RowWrite> writes = [.. Enumerable.Range(from, 200).Select(id => Write(kind, id, ("city", "Rome")))];
            return (RoundTrips(), RoundTrips());

            int RoundTrips()
            {
                _host.RunFor(5_000);
                return _host.Ask(7, store => store.ImportRowsAsync(s_table, writes, Named(), default)).Meta.RoundTrips;
            }
        }
    }

    [Fact]
    public void Upsert_drops_the_version_that_SQL_has_stored_with_the_row()
    {
        Sql($"CREATE TABLE t ({Columns})");
        var shown = Sql("INSERT INTO t VALUES (1, 'Oslo', 'Ada') RETURNING xmin");
        Assert.Equal(shown, Sql("SELECT xmin FROM t"));
        Import(1, [Upsert(1, ("city", "Rome"))]);
        Assert.NotEqual(shown, Sql("SELECT xmin FROM t"));
    }

    [Fact]
    public void Run_is_one_log_entry_unless_its_rows_are_large()
    {
        Sql("CREATE TABLE t (id int PRIMARY KEY, city text, name text NOT NULL)");
        Sql("INSERT INTO t SELECT id, 'Oslo', 'Ada' FROM generate_series(0, 199) id");
        Assert.Equal(1, EntriesOfImport());
        Sql("UPDATE t SET name = repeat('x', 10000)");
        Assert.InRange(EntriesOfImport(), 8, 12);
        Assert.Equal("200", Sql("SELECT count(*) FROM t WHERE city = 'Rome' AND length(name) = 10000"));

        long EntriesOfImport()
        {
            _host.RunFor(3_000);
            var before = _host.LogEndOf(s_table);
            Assert.Equal(200, Import(1, Cities(200)).Replaced);
            return (long)(_host.LogEndOf(s_table).Value - before.Value);
        }
    }

    [Fact]
    public void Row_that_would_become_too_large_fails_alone()
    {
        Sql($"CREATE TABLE t ({Columns}); INSERT INTO t VALUES (1, 'Oslo', repeat('x', 3000000)), (2, 'Oslo', 'Bob')");
        var imported = Import(1, [Upsert(1, ("city", new string('x', 2_000_000))), Upsert(2, ("city", "Rome"))]);
        Assert.Equal((0, "row-too-large"), imported.Failures.Select(static one => (one.Position, one.Error.Code)).Single());
        Assert.Equal("Oslo; Rome", Sql("SELECT city FROM t ORDER BY id"));
    }

    [Fact]
    public void Transactions_refuse_an_upsert()
    {
        Sql($"CREATE TABLE t ({Columns})");
        ImmutableArray<TransactionWrite> writes = [new("t", Write(WriteKind.Put, 1)), new("t", Upsert(2))];
        var request = new TransactionRequest(TransactionIsolation.Serializable, [], [], writes);
        var open = Ok(_host.Ask(1, store => store.BeginTransactionAsync(s_table.Database, new(), SqlHost.Patient, default)));
        GeoError?[] errors =
        [
            _host.Ask(1, store => store.TransactAsync(s_table.Database, request, SqlHost.Patient, default)).Error,
            _host.Ask(1, store =>
                store.StepTransactionAsync(s_table.Database, open.Id, new TransactionStep.Write(writes), SqlHost.Patient, default)).Error,
        ];
        Assert.All(errors, static error => Assert.Equal(("unknown-write", "writes[1]"), (error?.Code, error?.Field)));
    }

    [Fact]
    public void Upserts_are_refused_until_all_nodes_know_them()
    {
        OlderBuild.Keep(_host);
        ImmutableArray<RowWrite> writes = [ScenarioHost.Put("k", "v") with { Kind = WriteKind.Upsert }];
        Assert.Equal(
            ("upgrade-needed", "upgrade-needed"),
            (_host.Ask(1, store => store.ImportRowsAsync(ScenarioHost.Zonal, writes, SqlHost.Patient, default)).Error?.Code,
                _host.Ask(1, store => store.WriteRowAsync(ScenarioHost.Zonal, writes[0], SqlHost.Patient, default)).Error?.Code));
    }

    private static RowWrite Upsert(int id, params (string Column, object? Value)[] values) => Write(WriteKind.Upsert, id, values);

    private static ImmutableArray<RowWrite> Cities(int count) =>
        [.. Enumerable.Range(0, count).Select(static id => Upsert(id, ("city", "Rome")))];

    private static string[] Describe(IEnumerable<(int Position, GeoError? Error)> results) =>
    [
        .. results.Where(static one => one.Error is not null)
            .Select(static one => $"{one.Position} {one.Error!.Code} {Constraints.ConstraintStory.Describe(one.Error)}"),
    ];

    private string Sql(string text) => _host.Query(1, text).Text();

    private RequestOptions Named(string? key = null) => SqlHost.Patient with { IdempotencyKey = key ?? $"request-{_requests++}" };

    private ImportedRows Import(int node, ImmutableArray<RowWrite> writes, string? key = null) =>
        Ok(_host.Ask(node, store => store.ImportRowsAsync(s_table, writes, Named(key), default)));

    // Each path returns its failures. Node 7 is in another region than the table, so it forwards requests of several steps.
    private (string Name, Func<ImmutableArray<RowWrite>, string[]> Send)[] Paths() =>
    [
        ("import", writes => Describe(Import(1, writes).Failures.Select(static one => (one.Position, (GeoError?)one.Error)))),
        ("batch", writes => Describe(Ok(_host.Ask(7, store => store.WriteRowsAsync(s_table, writes, Named(), default))).Items
            .Select(static one => one.Error).Index())),
        ("single", writes => Describe(writes
            .Select(write => _host.Ask(4, store => store.WriteRowAsync(s_table, write, SqlHost.Patient, default)).Error).Index())),
    ];
}
