namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>The work of a change of the schema, or of a query about one table, must not grow with the other tables.</summary>
[Long]
public sealed class LargeCatalogTests
{
    private const string Migration = """
        CREATE TABLE fresh (id serial PRIMARY KEY, a int UNIQUE, parent int REFERENCES t5);
        CREATE INDEX ON fresh (parent);
        ALTER TABLE t5 ADD b text;
        ALTER TABLE t5 RENAME TO other;
        DROP INDEX fresh_parent_idx;
        DROP TABLE other CASCADE
        """;

    private readonly MemoryCatalog _catalog = new();

    [Fact]
    public void A_migration_allocates_hardly_more_beside_five_thousand_tables()
    {
        _catalog.AddTables(0, 50);
        BytesOfMigration();
        var few = BytesOfMigration();
        _catalog.AddTables(50, 5_000);

        Assert.InRange(BytesOfMigration(), few / 2, few * 3 / 2);
    }

    [Fact]
    public async Task A_query_about_one_table_allocates_hardly_more_beside_five_thousand_tables()
    {
        _catalog.AddTables(0, 50);
        var few = await BytesOfQueriesAsync();
        _catalog.AddTables(50, 5_000);
        var many = await BytesOfQueriesAsync();

        Assert.All(few, one => Assert.InRange(many[one.Key], one.Value / 2, one.Value * 3 / 2));
    }

    private long BytesOfMigration()
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        var view = _catalog.After(Migration);
        var bytes = GC.GetAllocatedBytesForCurrentThread() - before;
        Assert.Empty(view.Tables[("shop", "t6")].Info.Spec.ForeignKeys);
        return bytes;
    }

    // The first request after a change builds the objects that the later ones share. No query leaves the thread.
    private async Task<Dictionary<string, long>> BytesOfQueriesAsync()
    {
        var bytes = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (var sql in await TableQueries.ForAsync(_catalog, "t5"))
        {
            await _catalog.QueryAsync(sql);
            var before = GC.GetAllocatedBytesForCurrentThread();
            await _catalog.QueryAsync(sql);
            bytes[sql] = GC.GetAllocatedBytesForCurrentThread() - before;
        }

        return bytes;
    }
}
