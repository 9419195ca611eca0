using OrleansGeo.Protocol;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>The work of a query of the system tables must not grow with the square of the number of tables.</summary>
public sealed class ManyTablesTests
{
    private const int Tables = 1_000;
    private const int Columns = 10;
    private const long WorkBytesPerColumnMax = 4_000;

    [Theory]
    [InlineData("SELECT count(DISTINCT oid) FROM pg_class WHERE relnamespace = 2200 AND pg_table_is_visible(oid)", 4 * Tables)]
    [InlineData("SELECT count(*) FROM information_schema.columns JOIN information_schema.tables USING (table_name) "
        + "WHERE column_default = '7'", (Columns - 1) * Tables)]
    [InlineData("SELECT count((SELECT adbin FROM pg_attrdef WHERE adrelid = attrelid AND adnum = attnum)) FROM pg_attribute",
        (Columns - 1) * Tables)]
    [InlineData("SELECT count(pg_get_indexdef(i.oid)) FROM pg_class t, pg_class i, pg_index WHERE t.oid = indrelid AND i.oid = indexrelid",
        2 * Tables)]
    public async Task A_query_of_a_thousand_tables_reads_each_a_few_times(string sql, long expected)
    {
        var view = SystemView.Empty with
        {
            Tables = SystemView.Empty.Tables.AddRange(Enumerable.Range(1, Tables).Select(TableOf).Select(static table =>
                KeyValuePair.Create((table.Database, table.Spec.Name), new TableRecord(table, HlcTimestamp.Zero)))),
        };
        var context = new EvaluationContext { Session = new SessionFacts(new CatalogSnapshot(view, "shop", SqlRights.All)) };
        var catalog = new StoreCatalog(view, "shop", HlcTimestamp.Max, "us-east1", SearchPath.Public);
        var query = new PreparedQuery(SqlParser.Parse(sql).Single(), catalog, [], context, new());

        var result = await new MemoryEngine(new()).RunAsync(query);
        Assert.Equal($"{expected}", Assert.Single(result.Rows)[0]);
        Assert.InRange(context.WorkBytes, 1, Tables * Columns * WorkBytesPerColumnMax);
    }

    private static TableDescriptor TableOf(int id)
    {
        var key = new ColumnSpec("id", DatumType.Int64) { Sequence = new() };
        var others = Enumerable.Range(1, Columns - 1)
            .Select(static i => new ColumnSpec($"c{i}", DatumType.Int64, true, Datum.FromInt64(7)));
        var spec = new TableSpec($"t{id}", [key, .. others], ["id"], new TableLocality.Regional()) { Indexes = [new($"by{id}", ["c1"])] };
        return new(id, "shop", spec, [.. Enumerable.Range(1, Columns)], 1, "us-east1", SurvivalGoal.Zone)
        {
            IndexStates = [new(Tables + id, IndexPhase.Ready)],
        };
    }

    private sealed record SessionFacts(ISystemCatalog Catalog) : ISessionFacts
    {
        public string? SettingOf(string name) => null;
    }
}
