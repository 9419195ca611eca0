using OrleansGeo.Localities;
using OrleansGeo.Tests.Simulation.Seeds;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Constraints.ConstraintStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Constraints;

/// <summary>Checks, declared types and generated columns hold on every path that writes, in every kind of table.</summary>
public sealed class WritePathTests
{
    private static readonly TableSpec s_spec = Table(
        "items", Column("k", DatumType.String, "varchar(5)"), Column("qty", DatumType.Int64, "smallint"), Column("low", DatumType.Int64),
        Column("high", DatumType.Int64), Column("price", DatumType.Decimal, "numeric(6,2)"), Column("code", DatumType.String, "char(2)"),
        Column("tags", DatumType.Json, "integer[]"), Column("at", DatumType.Timestamp, "timestamptz(3)"), Column("doc", DatumType.Json),
        Column("ratio", DatumType.Float64, "real"), Column("lasts", DatumType.String, "interval"),
        new("name", DatumType.String, Nullable: false, Default: Value("x"))) with
    {
        Checks = [new("ordered", "low <= high"), new("paid", "price >= 0"), new("share", "100 / qty < 1000"), new("owned", "doc ? 'by'")],
    };

    private static readonly (string Column, object? Value)[] s_row =
        [("qty", 30_000), ("low", 1), ("high", 5), ("price", 5.50m), ("doc", Datum.FromJson("""{"by":1}"""))];

    private static readonly (RowWrite Write, string Error)[] s_violations =
    [
        (Write(WriteKind.Put, "a", ("low", 2), ("high", 1)), "23514 ordered"),
        (Write(WriteKind.Insert, "b", ("price", -0.01m)), "23514 paid"),
        (Write(WriteKind.Insert, "b", ("qty", 0)), "22012 share"),
        (Write(WriteKind.Insert, "b", ("qty", 32_768)), "22003 qty"),
        (Write(WriteKind.Insert, "b", ("price", 9999.995m)), "22003 price"),
        (Write(WriteKind.Insert, "b", ("ratio", 1e39)), "22003 ratio"),
        (Write(WriteKind.Insert, "b", ("code", "abc")), "22001 code"),
        (Write(WriteKind.Insert, "b", ("lasts", "long")), "22007 lasts"),
        (Write(WriteKind.Insert, "b", ("tags", Datum.FromJson("[2147483648]"))), "22003 tags"),
        (Write(WriteKind.Insert, "b", ("name", null)), "23502 name"),
        (Write(WriteKind.Insert, "longer"), "22001 k"),
        (Write(WriteKind.Put, "short  "), "22023 k"),
        (Write(WriteKind.Insert, "a"), "23505 items_pkey"),
        (Write(WriteKind.Merge, "a", ("price", -1m)), "23514 paid"),
        (Write(WriteKind.Merge, "a", ("code", "abc")), "22001 code"),
        (Write(WriteKind.Merge, "a", ("tags", Datum.FromJson("""{"a":1}"""))), "22P02 tags"),
        (Write(WriteKind.Merge, "a", ("low", 6)), "23514 ordered"),
        (Write(WriteKind.Merge, "a", ("doc", Datum.FromJson("""{"by":null}"""))), "23514 owned"),
        (Write(WriteKind.Increment, "a", ("high", -5)), "23514 ordered"),
        (Write(WriteKind.Increment, "a", ("qty", 3_000)), "22003 qty"),
        (Write(WriteKind.Increment, "a", ("qty", -30_000)), "22012 share"),
    ];

    private readonly ConstraintStory _story = new(3801);
    private int _requests;

    [Theory]
    [InlineData("regional")]
    [ShowsPlantedBug(RowConstraints.BugSkipsResults, "single: ok", "regional")]
    public void Each_violation_is_refused_on_each_path(string kind)
    {
        var table = Create(kind);
        Ok(_story.Send(table, Write(WriteKind.Put, "a", s_row)));
        var before = _story.Cluster.Rows(table);
        foreach (var (write, expected) in s_violations)
        {
            Assert.All(Paths(table), path => Assert.Equal($"{path.Name}: {expected}", $"{path.Name}: {Describe(path.Send(write))}"));
        }

        Assert.Equal(before, _story.Cluster.Rows(table));
    }

    [Theory]
    [Long]
    [InlineData("by row")]
    [InlineData("indexed")]
    [InlineData("global")]
    public void Other_kinds_of_tables_refuse_them_too(string kind) => Each_violation_is_refused_on_each_path(kind);

    [Fact]
    public void Values_and_sums_are_rounded_on_each_path()
    {
        var table = Create("regional");
        var put = Write(
            WriteKind.Put, "a", ("qty", -30_000), ("price", 5.495m), ("code", "a    "),
            ("at", Datum.FromTimestamp(1_000_000_000, 1_499_600)), ("ratio", 0.123456789), ("lasts", "36 hours"));
        foreach (var (_, send) in Paths(table))
        {
            Assert.Null(send(put));

            // The sum is rounded, and not the number that is added.
            Assert.Null(send(Write(WriteKind.Increment, "a", ("price", -0.005m), ("qty", 40_000))));
            Assert.Equal(
                "k=a qty=10000 price=5.50 code=a at=2001-09-09T01:46:40.002Z ratio=0.12345679 lasts=36:00:00 name=x",
                Assert.Single(_story.Cluster.Rows(table)));
        }
    }

    [Fact]
    public void A_violation_in_the_stored_row_is_recorded_for_its_key()
    {
        var (table, merge) = (Create("regional"), Write(WriteKind.Merge, "a", ("low", 6)));
        Ok(_story.Send(table, Write(WriteKind.Put, "a", s_row)));
        Assert.True(Requests.RetryPolicy.Settles(_story.Send(table, merge, 4, "once").Error));
        Ok(_story.Send(table, Write(WriteKind.Merge, "a", ("high", 9))));
        Assert.Equal("23514 ordered", Describe(_story.Send(table, merge, 7, "once").Error));
        Ok(_story.Send(table, merge, 7, "again"));
    }

    [Fact]
    [Long]
    public void Contended_increments_stop_at_their_check()
    {
        var (table, results) = (Create("by row"), new List<GeoError?>());
        Ok(_story.Send(table, Write(WriteKind.Put, "a", s_row)));
        var increment = Write(WriteKind.Increment, "a", ("low", 1));
        foreach (var node in _story.Host.Nodes)
        {
            _story.Host.Begin(async () =>
                results.Add((await _story.Host.StoreOf(node)!.WriteRowAsync(table, increment, Patient, default)).Error));
        }

        _story.Host.RunUntil(() => results.Count == 9, 60_000, "the increments did not end");
        Assert.Equal(
            [.. Enumerable.Repeat("23514 ordered", 5), .. Enumerable.Repeat("ok", 4)],
            results.Select(Describe).Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("REGIONAL")]
    [ShowsPlantedBug(GeneratedColumns.BugSkipsPatches, "single: 3.00", "REGIONAL")]
    public void Generated_columns_are_computed_on_each_path(string locality)
    {
        _story.Host.Expect("ok CREATE TABLE lines (k text PRIMARY KEY, qty int DEFAULT 2, price numeric(6,2), "
            + $"total numeric GENERATED ALWAYS AS (qty * price) STORED NOT NULL UNIQUE CHECK (total < 100)) LOCALITY {locality}");
        (RowWrite Write, string Result)[] steps =
        [
            (Write(WriteKind.Put, "a", ("price", 1.495m), ("total", 7m)), "3.00"),
            (Write(WriteKind.Merge, "a", ("qty", 4)), "6.00"),
            (Write(WriteKind.Increment, "a", ("price", 0.505m)), "8.04"),
            (Write(WriteKind.Merge, "a", ("total", 900m)), "8.04"),
            (Write(WriteKind.Increment, "a", ("total", 1m)), "428C9 total"),
            (Write(WriteKind.Increment, "a", ("qty", 100)), "23514 lines_total_check"),
            (Write(WriteKind.Merge, "a", ("qty", null)), "23502 total"),
            (Write(WriteKind.Insert, "b", ("price", 4.02m)), "23505 lines_total_key"),
        ];
        foreach (var (name, send) in Paths(new(SqlHost.Database, "lines")))
        {
            foreach (var (write, expected) in steps)
            {
                var actual = send(write) is { } error ? Describe(error) : _story.Host.Query(1, "SELECT total::text FROM lines").Text();
                Assert.Equal($"{name}: {expected}", $"{name}: {actual}");
            }
        }
    }

    [Theory]
    [Long]
    [InlineData("REGIONAL BY ROW")]
    [InlineData("GLOBAL")]
    public void Other_kinds_of_tables_compute_them_too(string locality) => Generated_columns_are_computed_on_each_path(locality);

    [Theory]
    [Long]
    [InlineData("REGIONAL")]
    [InlineData("REGIONAL BY ROW")]
    [InlineData("GLOBAL")]
    public void Enums_and_domains_hold_on_each_path(string locality)
    {
        _story.Host.Expect($"""
            ok CREATE TYPE mood AS ENUM ('sad', 'ok'); CREATE DOMAIN positive AS int NOT NULL DEFAULT 2 CHECK (VALUE > 0)
            ok CREATE TABLE t (k mood PRIMARY KEY, n positive, m mood, past mood[]) LOCALITY {locality}
            """);
        (RowWrite Write, string Result)[] steps =
        [
            (Write(WriteKind.Put, "ok", ("m", "sad"), ("past", Datum.FromJson("""["ok"]"""))), """ok 2 sad ["ok"]"""),
            (Write(WriteKind.Increment, "ok", ("n", -1)), """ok 1 sad ["ok"]"""),
            (Write(WriteKind.Increment, "ok", ("n", -1)), "23514 positive_check"),
            (Write(WriteKind.Insert, "sad", ("n", 0)), "23514 positive_check"),
            (Write(WriteKind.Put, "ok", ("n", null)), "23502 n"),
            (Write(WriteKind.Merge, "ok", ("n", null)), "23502 n"),
            (Write(WriteKind.Merge, "ok", ("m", "OK")), "22P02 m"),
            (Write(WriteKind.Put, "ok", ("past", Datum.FromJson("""["angry"]"""))), "22P02 past"),
            (Write(WriteKind.Insert, "angry"), "22P02 k"),
        ];

        foreach (var (name, send) in Paths(new(SqlHost.Database, "t")))
        {
            foreach (var (write, expected) in steps)
            {
                var actual = send(write) is { } error ? Describe(error) : _story.Host.Query(1, "TABLE t").Text();
                Assert.Equal($"{name}: {expected}", $"{name}: {actual}");
            }
        }
    }

    [Theory]
    [InlineData("REGIONAL")]
    public void Triggers_fire_once_on_each_path(string locality)
    {
        _story.Host.Expect($"ok {TriggerTests.Schema(locality)}");
        (RowWrite Write, string Result)[] steps =
        [
            (Write(WriteKind.Put, 1, ("n", 5)), "INSERT (1,5,1,6)"),
            (Write(WriteKind.Insert, 1), "23505 items_pkey"),
            (Write(WriteKind.Increment, 1, ("n", 2)), "UPDATE (1,5,1,6) (1,7,2,9)"),
            (Write(WriteKind.Merge, 1, ("n", -1)), "23514 positive"),
            (Write(WriteKind.Delete, 1), "DELETE (1,7,2,9)"),
        ];
        foreach (var (name, send) in Paths(TriggerTests.Items))
        {
            foreach (var (write, expected) in steps)
            {
                var actual = send(write) is { } error ? Describe(error) : _story.Host.Query(1, TriggerTests.TakeLog).Text();
                Assert.Equal($"{name}: {expected}", $"{name}: {actual}");
            }
        }
    }

    [Theory]
    [Long]
    [InlineData("REGIONAL BY ROW")]
    [InlineData("GLOBAL")]
    public void Other_kinds_of_tables_fire_them_too(string locality) => Triggers_fire_once_on_each_path(locality);

    private TableRef Create(string kind) => _story.Create(kind switch
    {
        "by row" => s_spec with { Locality = new TableLocality.RegionalByRow("region") },
        "global" => s_spec with { Locality = new TableLocality.Global() },
        "indexed" => s_spec with { Indexes = [new("by-code", ["code"], Unique: true)] },
        _ => s_spec,
    });

    // Node 7 is in another region than the table, so it forwards requests of several steps.
    private (string Name, Func<RowWrite, GeoError?> Send)[] Paths(TableRef table) =>
    [
        ("single", write => _story.Send(table, write).Error),
        ("named", write => _story.Send(table, write, 2, $"write-{_requests++}").Error),
        ("forwarded", write => _story.Send(table, write, 7).Error),
        ("batch", write => Ok(_story.Host.Ask(1, store => store.WriteRowsAsync(table, [write], Patient, default))).Items[0].Error),
        ("import", write => Ok(_story.Host.Ask(1, store => store.ImportRowsAsync(table, [write], Patient, default))).Failures
            .FirstOrDefault()?.Error),
        ("transaction", write => Transact(table, write, 1, null)),
        ("forwarded transaction", write => Transact(table, write, 7, $"transaction-{_requests++}")),
        ("open transaction", write => WriteInOpenTransaction(table, write)),
    ];

    private GeoError? Transact(TableRef table, RowWrite write, int node, string? key) => _story.Host.Ask(node, store => store.TransactAsync(
        table.Database, new(TransactionIsolation.Serializable, [], [], [new(table.Table, write)]), Patient with { IdempotencyKey = key },
        default)).Error;

    private GeoError? WriteInOpenTransaction(TableRef table, RowWrite write)
    {
        var id = Ok(_story.Host.Ask(1, store => store.BeginTransactionAsync(table.Database, new(), Patient, default))).Id;
        var error = Step(new TransactionStep.Write([new(table.Table, write)]));
        return Step(new TransactionStep.Commit()) ?? error;

        GeoError? Step(TransactionStep step) =>
            _story.Host.Ask(1, store => store.StepTransactionAsync(table.Database, id, step, Patient, default)).Error;
    }
}
