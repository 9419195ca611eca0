using System.Runtime.CompilerServices;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Catalog;

namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>Neither the keys of the system tables nor the objects that requests share may change a result.</summary>
public sealed class SystemLookupTests
{
    private readonly MemoryCatalog _catalog = new();

    public SystemLookupTests()
    {
        _catalog.AddTables(0, 3);
        _catalog.Change("""
            CREATE SCHEMA other;
            CREATE TABLE other.t1 (id int PRIMARY KEY CHECK (id > 0), a int DEFAULT 7 REFERENCES public.t1 (a));
            CREATE INDEX ON other.t1 (a);
            CREATE SEQUENCE free
            """);
    }

    [Fact]
    public void Each_key_finds_the_rows_that_have_its_value_in_their_order()
    {
        var context = _catalog.CreateContext();
        foreach (var table in SystemTables.All)
        {
            ImmutableArray<int> positions = [.. Enumerable.Range(0, table.Columns.Length)];
            foreach (var key in positions.Where(position => table.Columns[position].IsKey))
            {
                var groups = table.Read(context, positions, null).GroupBy(row => row[key], TextOf).ToList();
                Assert.NotEmpty(groups);
                Assert.All(groups, rows => Assert.Equal(rows, table.Read(context, positions, new(key, rows.Key)).Select(TextOf)));
            }

            string TextOf(SqlValue[] row) => string.Join('|', row.Select((one, i) => one.IsNull ? "" : table.Columns[i].Type.Format(one)));
        }
    }

    [Fact]
    [Long]
    public async Task Queries_about_one_table_return_the_rows_of_a_plain_execution()
    {
        foreach (var sql in await TableQueries.ForAsync(_catalog, "t1"))
        {
            Assert.Equal(await _catalog.QueryAsync(sql, optimizes: false), await _catalog.QueryAsync(sql));
        }
    }

    [Theory]
    [InlineData("relname = $1", "t1", 2)]
    [InlineData("relname = $1", null, 0)]
    [InlineData("oid = $1::regclass", "other.t1", 1)]
    [InlineData("relname::varchar(2) = $1 AND relkind = 'S'", "t1", 1)]
    [InlineData("relname = $1::char(5)", "t1", 2)]
    [InlineData("relname ~ '^(t.)$' AND relname <> $1", "t0", 3)]
    [InlineData("relname = $1 OR relname = 't2'", "t0", 2)]
    [InlineData("relname = relname::text AND relname LIKE $1", "t_", 4)]
    public async Task A_condition_on_a_key_selects_its_rows(string condition, string? parameter, int count) =>
        Assert.Equal(count, (await _catalog.QueryAsync($"SELECT oid FROM pg_class WHERE {condition}", optimizes: true, [parameter])).Count);

    [Fact]
    public async Task A_key_that_cannot_be_computed_fails_the_query()
    {
        var error = await Assert.ThrowsAsync<SqlException>(() =>
            _catalog.QueryAsync("SELECT 1 FROM pg_attribute WHERE attrelid = $1::regclass", optimizes: true, "missing"));
        Assert.Equal(SqlStates.UndefinedTable, error.State);
    }

    [Fact]
    public void Views_share_the_objects_until_a_table_or_the_database_changes()
    {
        var objects = DatabaseObjects.Of(_catalog.View, "shop");

        Assert.Same(objects, DatabaseObjects.Of(_catalog.View with { }, "shop"));
        Assert.Single(DatabaseObjects.Of(_catalog.After("ALTER TABLE t2 RENAME TO last"), "shop").RelationsByName["last"]);
        var withSchema = _catalog.View with { Databases = _catalog.After("CREATE SCHEMA third").Databases };
        Assert.Contains("third", DatabaseObjects.Of(withSchema, "shop").SchemaOids.Keys);
    }

    [Fact]
    [Long]
    public void The_objects_keep_no_view_and_end_with_their_tables()
    {
        var (view, objects) = UseCopyOfView();
        GC.Collect();
        Assert.Equal((false, true), (view.IsAlive, objects.IsAlive));

        _catalog.Change("DROP TABLE t2");
        GC.Collect();
        Assert.False(objects.IsAlive);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private (WeakReference View, WeakReference Objects) UseCopyOfView()
    {
        var view = _catalog.View with { };
        var objects = DatabaseObjects.Of(view, "shop");
        Assert.NotEmpty(objects.Constraints);
        return (new(view), new(objects));
    }
}
