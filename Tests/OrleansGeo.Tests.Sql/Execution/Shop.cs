using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>
/// Skewed tables with statistics: 4,000 customers, and 20,000 orders. Shop 1 has all but the last 20 orders, the newest tenth is open, and
/// each customer has 5.
/// </summary>
internal static class Shop
{
    public static MemoryEngine Create()
    {
        var tables = new MemoryTables { SampledRowsMax = 2_048 };
        tables.Add(
            new("customers", [Number("id"), Number("country"), Number("code")], [0], [Index("customers_code", 2)]),
            Enumerable.Range(0, 4_000).Select(id => Row(id, id % 12, id * 7 % 4_000)));
        tables.Add(
            new("orders", [Number("id"), Number("shop"), Number("open"), Number("customer"), Number("placed"), Number("total")], [0],
                [Index("orders_shop", 1, 2), Index("orders_open", 2), Index("orders_customer", 3), Index("orders_placed", 4)]),
            Enumerable.Range(0, 20_000).Select(id => Row(id, id < 19_980 ? 1 : 2, id / 18_000, id % 4_000, id * 10, id * 31 % 997)));
        return new(tables);
    }

    private static SqlColumn Number(string name) => new(name, SqlType.Integer, IsNullable: false);

    private static SqlIndex Index(string name, params int[] columns) => new(name, [.. columns.Select(c => new SqlIndexColumn(c))], false);

    private static SqlValue[] Row(params int[] values) => Array.ConvertAll(values, value => SqlValue.Int64(value));
}
