using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Constraints;

/// <summary>Conditions, bounds and keys of REST find the rows that SQL finds, whatever type a column is declared with.</summary>
public sealed class DeclaredConditionTests
{
    private static readonly TableRef s_table = new(SqlHost.Database, "t");
    private static readonly string[] s_symbols = ["=", "<>", "<", "<=", ">", ">="];

    // Each type has values in SQL, and literals as REST spells them. After a '|', SQL spells a literal differently.
    private static readonly (string Type, string[] Values, string[] Literals)[] s_types =
    [
        ("interval", ["7 days", "100 days", "1 year", "1 mon", "-2 hours", "720:00:00"], ["30 days", "P1Y", "0"]),
        ("interval(0)", ["1.4 seconds", "10 seconds", "2 minutes"], ["1.4 seconds", "120"]),
        ("time", ["08:30", "09:00", "09:00:00.5", "10:00", "24:00"], ["9:00", "09:00:00.50", "10:00 AM"]),
        ("char(4)", ["DE", "DE a", "", "F"], ["DE  ", "DE", " "]),
        ("varchar(4)", ["DE", "DE ", "F"], ["DE "]),
        ("real", ["0.1", "2.5", "-1e10"], ["0.10000000149011612|0.1", "0.1", "2.50000001"]),
        ("numeric(6,2)", ["9.5", "10", "100.25"], ["10.000", "9.499"]),
        ("smallint", ["9", "10", "-3"], ["10"]),
        ("timestamp(0)", ["2024-05-06 17:30", "infinity"], ["2024-05-06T17:30:00", "2024-05-06T17:30:00.4"]),
        ("timestamptz", ["2024-05-06 17:30Z", "2024-05-06 17:30:00.000001Z"],
            ["2024-05-06T17:30:00.0000004Z", "2024-05-06T17:30:00.0000006Z"]),
        ("interval[]", ["{7 days}", "{100 days,1 day}", "{1 mon}", "{}"], ["[\"30 days\"]|{30 days}"]),
        ("time[]", ["{08:30}", "{10:00}"], ["[\"8:30\"]|{8:30}"]),
        ("numeric[]", ["{9.5}", "{10,1}", "{10.0}"], ["[10]|{10}", "[\"9.50\"]|{9.50}"]),
        ("integer[]", ["{9,9,9}", "{10}", "{NULL}", "{10,NULL}"], ["[10]|{10}"]),
        ("timestamptz[]", ["{2024-05-06 17:30Z}", "{2024-05-06 17:30:00.5Z}"], ["[\"2024-05-06T19:30:00+02:00\"]|{2024-05-06 17:30Z}"]),
        ("jsonb", ["[9,9]", "[10]", "true", "\"a\"", "5", "{\"b\":1,\"aa\":1}"], ["[10]", "5", "{\"c\":1}"]),
    ];

    private readonly ScenarioHost _host = new(640_005, syncMicros: 200);

    [Fact]
    public void Scans_counts_and_transactions_select_the_rows_that_SQL_selects()
    {
        Run($"CREATE TABLE t (id integer PRIMARY KEY, {string.Join(", ", s_types.Select((one, i) => $"c{i} {one.Type}"))})");
        var rows = Enumerable.Range(0, s_types.Max(static one => one.Values.Length)).Select(id =>
            $"({id}, {string.Join(", ", s_types.Select(one => id < one.Values.Length ? $"'{one.Values[id]}'" : "NULL"))})");
        Run($"INSERT INTO t VALUES {string.Join(", ", rows)}");
        var columns = Ok(_host.Ask(1, store => store.GetTableAsync(s_table, ReadBound.Strong, SqlHost.Patient, default))).Spec.Columns;
        var wrong = new List<string>();
        foreach (var (column, (type, _, literals)) in columns.Skip(1).Zip(s_types))
        {
            foreach (var (literal, symbol) in literals.SelectMany(static one => s_symbols.Select(symbol => (one.Split('|'), symbol))))
            {
                Assert.True(DatumText.TryParse(column.Type, literal[0], out var value, out var why), why);
                var condition = new ScanCondition(column.Name, (ScanOperator)(Array.IndexOf(s_symbols, symbol) + 1), value);
                var expected = Run($"SELECT id FROM t WHERE {column.Name} {symbol} '{literal[^1]}' ORDER BY id");
                string[] ids = expected.Split("; ", StringSplitOptions.RemoveEmptyEntries);
                if ((Ids(Where(condition)), Count(condition), Require(condition) is null) != (expected, ids.Length, ids.Contains("0")))
                {
                    wrong.Add($"{type} {symbol} {literal[0]}");
                }
            }
        }

        Assert.Empty(wrong);
    }

    [Fact]
    public void An_element_of_an_array_is_compared_by_its_type()
    {
        Run("CREATE TABLE t (id integer PRIMARY KEY, terms interval[])");
        Run("INSERT INTO t VALUES (0, '{7 days}'), (1, '{100 days}'), (2, '{1 mon}'), (3, '{NULL}'), (4, '{}')");
        Assert.Equal("0", Ids(Where(new ScanCondition("terms", ScanOperator.Less, Datum.FromJson("\"30 days\"")).At("0"))));
        Assert.Equal("0; 1", Ids(Where(new ScanCondition("terms", ScanOperator.NotEqual, Datum.FromJson("\"30 days\"")).At("0"))));
    }

    [Fact]
    public void A_deletion_by_an_interval_keeps_the_longer_ones()
    {
        CreateTerms();
        Ok(Delete(Below("term", "30 days")));
        _host.RunUntil(() => Run("SELECT count(*) FROM t") != "4", 30_000, "nothing was deleted");
        Assert.Equal("1; 2; 3", Run("SELECT id FROM t ORDER BY id"));
    }

    [Theory]
    [InlineData("term", "soon")]
    [InlineData("begins", "25:00")]
    [InlineData("begins", "now")]
    [InlineData("begins", "08:30:00.0000001")]
    public void A_literal_that_the_type_does_not_have_is_refused(string column, string literal)
    {
        CreateTerms();
        var condition = Below(column, literal);
        Assert.All(
            [Scan(Where(condition)).Error, Delete(condition).Error, Require(condition)],
            static error => Assert.Equal("wrong-type", error?.Code));
    }

    [Fact]
    public void Bounds_of_an_index_are_read_as_values_of_the_type()
    {
        CreateTerms();
        Run("CREATE INDEX by_begin ON t (begins)");
        var scan = Where() with { Index = "by_begin" };
        Assert.Equal("1; 2; 3", Ids(scan with { From = [Datum.FromString("9:00")] }));
        Assert.Equal("0", Ids(scan with { Prefix = [Datum.FromString("8:30")] }));
        Assert.Equal("wrong-type", Scan(scan with { To = [Datum.FromString("late")] }).Error?.Code);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("by_end")]
    public void A_bound_with_seven_decimals_finds_the_rounded_time(string? index)
    {
        Run("CREATE TABLE t (id integer, begins timestamptz PRIMARY KEY, ends timestamptz)");
        Run("CREATE INDEX by_end ON t (ends)");
        Run("INSERT INTO t VALUES (7, '2024-05-06 17:30:00.0000004Z', '2024-05-06 17:30:00.0000004Z')");
        Assert.True(DatumText.TryParse(DatumType.Timestamp, "2024-05-06T17:30:00.0000004Z", out var time, out var why), why);
        var scan = Where() with { Index = index };
        Assert.Equal(("7", "7"), (Ids(scan with { From = [time] }), Ids(scan with { Prefix = [time] })));
    }

    [Theory]
    [InlineData("")]
    [InlineData("LOCALITY REGIONAL BY ROW AS place")]
    public void Every_spelling_of_a_key_names_the_same_row(string locality)
    {
        var place = locality.Length == 0 ? "text"
            : "crdb_internal_region AS (CASE WHEN land = 'DE' THEN 'europe-west1' ELSE 'us-east1' END) STORED";
        Run($"CREATE TABLE t (land char(3), begins time, id integer UNIQUE, place {place}, PRIMARY KEY (land, begins)) {locality}");
        ImmutableArray<Datum> spelled = [Datum.FromString("DE "), Datum.FromString("8:30")];
        Ok(Write(WriteKind.Put, [new("id", Datum.FromInt64(1)), new("begins", Datum.FromString("08:30"))]));
        Ok(Write(WriteKind.Merge, [new("id", Datum.FromInt64(2))]));
        Assert.Equal("08:30:00", Run("SELECT begins FROM t WHERE id = 2 AND land = 'DE'"));

        var read = Ok(_host.Ask(1, store => store.ReadRowAsync(s_table, spelled, ReadBound.Strong, SqlHost.Patient, default)));
        Assert.Equal("DE/08:30:00 2", $"{string.Join('/', read.Key)} {read.Row["id"]}");
        Assert.Single(Ok(Scan(Where() with { Prefix = spelled })).Rows);

        TransactionRequest deletion = new(
            TransactionIsolation.Serializable, [new("t", spelled)], [], [new("t", new(WriteKind.Delete, spelled, [], Precondition.None))]);
        Ok(_host.Ask(1, store => store.TransactAsync(SqlHost.Database, deletion, SqlHost.Patient, default)));
        Assert.Equal("0", Run("SELECT count(*) FROM t"));
        Run("INSERT INTO t (land, begins, id) VALUES ('FR', '9:00', 2)");

        GeoResult<WriteResult> Write(WriteKind kind, ImmutableArray<KeyValuePair<string, Datum>> values) =>
            _host.Ask(1, store => store.WriteRowAsync(s_table, new(kind, spelled, values, Precondition.None), SqlHost.Patient, default));
    }

    private static ScanCondition Below(string column, string literal) => new(column, ScanOperator.Less, Datum.FromString(literal));

    private static ScanRequest Where(params ImmutableArray<ScanCondition> where) => new([], null, null, where, false, 100, null);

    private void CreateTerms()
    {
        Run("CREATE TABLE t (id integer PRIMARY KEY, term interval, begins time)");
        Run("INSERT INTO t VALUES (0, '7 days', '8:30'), (1, '100 days', '9:00'), (2, '1 year', '10:00'), (3, '45 days', '23:00')");
    }

    private string Run(string sql) => _host.Query(1, sql).Text();

    private GeoResult<ScanPage> Scan(ScanRequest scan) =>
        _host.Ask(1, store => store.ScanAsync(s_table, scan, ReadBound.Strong, SqlHost.Patient, default));

    private string Ids(ScanRequest scan) => string.Join("; ", Ok(Scan(scan)).Rows.Select(static row => row.Row["id"]));

    private long Count(ScanCondition condition) =>
        Ok(_host.Ask(1, store => store.CountRowsAsync(s_table, Where(condition), ReadBound.Strong, SqlHost.Patient, default))).Rows;

    private GeoResult<OperationInfo> Delete(ScanCondition condition) =>
        _host.Ask(1, store => store.DeleteRowsAsync(s_table, new([], [condition]), SqlHost.Patient, default));

    // With a write, the condition is tested by the range of the row 0.
    private GeoError? Require(ScanCondition condition)
    {
        ImmutableArray<Datum> key = [Datum.FromInt64(0)];
        TransactionRequest touch = new(
            TransactionIsolation.Serializable, [], [new TransactionCondition.Field("t", key, condition)],
            [new("t", new(WriteKind.Merge, key, [], Precondition.None))]);
        return _host.Ask(1, store => store.TransactAsync(SqlHost.Database, touch, SqlHost.Patient, default)).Error;
    }
}
