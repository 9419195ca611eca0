using OrleansGeo.Sql;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// A client changes a table with DDL of SQL, and sometimes repeats a request that was answered long ago. After each request, the table must
/// have every acknowledged change exactly once. Indexes and checks get no names, so a second execution would add a second one.
/// </summary>
internal sealed class SqlDefinitions : SwarmFeature
{
    private const string Changed = "definitions of SQL";
    private const string Repeated = "definitions of SQL repeated late";
    private const string Database = "sqldefinitions";

    private readonly List<(string Key, SqlText Sql)> _answered = [];

    // Null after a request that may have been executed in part. The next request then creates a table with another name.
    private Model? _table;
    private int _numbers;

    public override IEnumerable<string> Events => [Changed, Repeated];

    public override async Task SetUpAsync()
    {
        await MustAsync((store, options) => store.CreateDatabaseAsync(new(Database, Run.Regions[0], [.. Run.Regions]), options, default));
        await StepAsync();
    }

    public override Task RunAsync() => RepeatAsync(1_000, StepAsync);

    public override Task CheckAsync() => CompareAsync("at the end");

    private async Task StepAsync()
    {
        if (_answered.Count > 1 && Prng.Chance(0.25))
        {
            var (oldKey, old) = Pick(_answered);
            Run.Note($"again: {old.Text}");
            await AskSqlAsync(Database, old, oldKey);
            Run.World.Count(Repeated);
            await CompareAsync($"after a repetition of {old.Text}");
            return;
        }

        var (text, next) = _table is { } table ? Change(table, ++_numbers) : Create($"t{++_numbers}");
        var (key, sql) = (NewKey(), new SqlText(text, []));
        Run.Note(text);
        _table = IsSqlDone(await AskSqlAsync(Database, sql, key), text) ? next : null;
        if (_table is not null)
        {
            _answered.Add((key, sql));
            Run.World.Count(Changed);
        }

        // The row has a request of its own, which is not repeated late: the record of a write is dropped with its table.
        if (_table is { Id: 0 } empty)
        {
            var inserted = await AskSqlAsync(Database, new($"INSERT INTO {empty.Name} VALUES ({_numbers})", []));
            _table = IsSqlDone(inserted, "the insert") ? empty with { Id = _numbers } : null;
        }

        await CompareAsync($"after {text}");
    }

    private (string Text, Model Next) Create(string name)
    {
        var locality = Pick(["REGIONAL", $"REGIONAL IN \"{Run.Regions[^1]}\"", "GLOBAL", "REGIONAL BY ROW"]);
        return (
            $"DROP TABLE IF EXISTS {name}; CREATE TABLE {name} (id int PRIMARY KEY) LOCALITY {locality}", new(name, 0, [], Checks: 0));
    }

    private (string Text, Model Next) Change(Model table, int number)
    {
        var (alter, columns) = ($"ALTER TABLE {table.Name}", table.Columns);
        var column = columns.IsEmpty ? null : Pick(columns);
        Model With(Column changed) => table with { Columns = columns.Replace(column!, changed) };
        return (Prng.Below(8), column) switch
        {
            (0, _) => Create(table.Name),
            (1, _) => ($"{alter} ADD CHECK (id > 0)", table with { Checks = table.Checks + 1 }),
            (2, _) => ($"{alter} RENAME TO t{number}", table with { Name = $"t{number}" }),
            (3, not null) => ($"{alter} DROP COLUMN {column.Name}", table with { Columns = columns.Remove(column) }),
            (4, not null) => ($"{alter} RENAME {column.Name} TO c{number}", With(column with { Name = $"c{number}" })),
            (5, not null) => ($"CREATE INDEX ON {table.Name} ({column.Name})", With(column with { Indexes = column.Indexes + 1 })),
            (6, _) => ($"{alter} ADD c{number} int NOT NULL DEFAULT {number} UNIQUE",
                table with { Columns = columns.Add(new($"c{number}", number, Indexes: 1)) }),
            _ => ($"{alter} ADD c{number} int DEFAULT {number}",
                table with { Columns = columns.Add(new($"c{number}", number, Indexes: 0)) }),
        };
    }

    private async Task CompareAsync(string when)
    {
        if (_table is not { } table)
        {
            return;
        }

        // A node describes a table from its own copy of the catalog, which may be old. A query of a system table brings it up to date.
        var spec = (await MustAsync(async (store, options) =>
            await store.ExecuteSqlAsync(Database, new("SELECT count(*) FROM pg_class", []), ReadBound.Strong, options, default)
                is { IsOk: false } late
                ? new GeoResult<TableInfo>(null, late.Error, late.Meta)
                : await store.GetTableAsync(new(Database, table.Name), ReadBound.Strong, options, default))).Spec;
        var rows = await AskSqlAsync(Database, new($"SELECT * FROM {table.Name}", []));
        if (rows.Error?.Kind == GeoErrorKind.TooOld)
        {
            return;
        }

        var expected = Describe(table.Columns.Prepend(new("id", table.Id, 0)), table.Checks);
        var found = rows.Value?.Items[0] is not { Rows: [var row] } result
            ? rows.Error?.ToString() ?? $"{rows.Value!.Items[0].Rows.Length} rows"
            : Describe(
                result.Columns.Zip(row, (column, value) => new Column(
                    column.Name, value.IsNull ? 0 : value.AsInt64(), spec.Indexes.Count(index => index.Columns.Contains(column.Name)))),
                spec.Checks.Length);
        if (found != expected)
        {
            Fail($"{when}, the table must have {expected}, but has {found}");
        }

        static string Describe(IEnumerable<Column> columns, int checks) => $"{string.Join(", ", columns)} and {checks} checks";
    }

    /// <summary>A table with one row. Its id is zero until the row is inserted.</summary>
    private sealed record Model(string Name, int Id, ImmutableArray<Column> Columns, int Checks);

    private sealed record Column(string Name, long Value, int Indexes);
}
