namespace OrleansGeo.Benchmarks.Peers.Tpcc;

/// <summary>A table of TPC-C.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Warehouse">The column with the warehouse that owns a row; null for the items.</param>
/// <param name="Key">The columns of the primary key; null for none.</param>
/// <param name="Columns">The definitions of its columns, with a comma and a blank between them.</param>
internal sealed record TpccTable(string Name, string? Warehouse, string? Key, string Columns)
{
    public IEnumerable<string> ColumnNames => Columns.ReplaceLineEndings(" ").Split(", ").Select(static column => column.Split(' ')[0]);
}

/// <summary>The nine tables of TPC-C, without foreign keys.</summary>
internal static class TpccSchema
{
    public static TpccTable Item { get; } =
        new("item", null, "i_id", "i_id int, i_im_id int, i_name varchar(24), i_price numeric(5,2), i_data varchar(50)");

    public static TpccTable Warehouse { get; } =
        new("warehouse", "w_id", "w_id", $"w_id int, w_name varchar(10), w_tax numeric(4,4), w_ytd numeric(12,2), {AddressOf("w")}");

    public static TpccTable District { get; } = new("district", "d_w_id", "d_w_id, d_id", $"""
        d_w_id int, d_id int, d_name varchar(10), d_tax numeric(4,4), d_ytd numeric(12,2), d_next_o_id int, {AddressOf("d")}
        """);

    public static TpccTable Customer { get; } = new("customer", "c_w_id", "c_w_id, c_d_id, c_id", $"""
        c_w_id int, c_d_id int, c_id int, c_first varchar(16), c_middle char(2), c_last varchar(16), c_phone char(16), c_since timestamptz,
        c_credit char(2), c_credit_lim numeric(12,2), c_discount numeric(4,4), c_balance numeric(12,2), c_ytd_payment numeric(12,2),
        c_payment_cnt int, c_delivery_cnt int, c_data varchar(500), {AddressOf("c")}
        """);

    public static TpccTable History { get; } = new("history", "h_w_id", null, """
        h_w_id int, h_d_id int, h_c_w_id int, h_c_d_id int, h_c_id int, h_date timestamptz, h_amount numeric(6,2), h_data varchar(24)
        """);

    public static TpccTable Orders { get; } = new("orders", "o_w_id", "o_w_id, o_d_id, o_id", """
        o_w_id int, o_d_id int, o_id int, o_c_id int, o_entry_d timestamptz, o_carrier_id int, o_ol_cnt int, o_all_local int
        """);

    public static TpccTable NewOrder { get; } =
        new("new_order", "no_w_id", "no_w_id, no_d_id, no_o_id", "no_w_id int, no_d_id int, no_o_id int");

    public static TpccTable OrderLine { get; } = new("order_line", "ol_w_id", "ol_w_id, ol_d_id, ol_o_id, ol_number", """
        ol_w_id int, ol_d_id int, ol_o_id int, ol_number int, ol_i_id int, ol_supply_w_id int, ol_delivery_d timestamptz, ol_quantity int,
        ol_amount numeric(6,2), ol_dist_info char(24)
        """);

    public static TpccTable Stock { get; } = new("stock", "s_w_id", "s_w_id, s_i_id", $"""
        s_w_id int, s_i_id int, s_quantity int, s_ytd int, s_order_cnt int, s_remote_cnt int, s_data varchar(50),
        {string.Join(", ", Enumerable.Range(1, TpccOptions.Districts).Select(static district => $"s_dist_{district:00} char(24)"))}
        """);

    public static ImmutableArray<TpccTable> Tables { get; } =
        [Item, Warehouse, District, Customer, History, Orders, NewOrder, OrderLine, Stock];

    /// <summary>Returns the position of the region of a warehouse. They take the regions in turns.</summary>
    public static int RegionOf(int warehouse, int regions) => (warehouse - 1) % regions;

    /// <summary>Returns the statements that create tables and indexes. With regions, items are global and all else is by row.</summary>
    public static IEnumerable<string> Statements(TpccOptions size, ImmutableArray<string> regions)
    {
        foreach (var table in Tables)
        {
            var key = table.Key is null ? "" : $", PRIMARY KEY ({table.Key})";
            var (region, locality) = (regions, table.Warehouse) switch
            {
                ([], _) => ("", ""),
                (_, null) => ("", " LOCALITY GLOBAL"),
                (_, { } owner) => ($", region text AS ({RegionCase(owner, size, regions)}) STORED", " LOCALITY REGIONAL BY ROW AS region"),
            };
            yield return $"CREATE TABLE {table.Name} ({table.Columns}{region}{key}){locality}";
        }

        yield return "CREATE INDEX customer_by_name ON customer (c_w_id, c_d_id, c_last, c_first)";
        yield return "CREATE INDEX orders_by_customer ON orders (o_w_id, o_d_id, o_c_id, o_id)";
    }

    private static string AddressOf(string prefix) =>
        $"{prefix}_street_1 varchar(20), {prefix}_street_2 varchar(20), {prefix}_city varchar(20), {prefix}_state char(2), "
        + $"{prefix}_zip char(9)";

    private static string RegionCase(string column, TpccOptions size, ImmutableArray<string> regions)
    {
        var cases = Enumerable.Range(1, size.Warehouses).GroupBy(warehouse => regions[RegionOf(warehouse, regions.Length)])
            .Select(region => $"WHEN {column} IN ({string.Join(", ", region)}) THEN '{region.Key}'");
        return $"CASE {string.Join(' ', cases)} ELSE '{regions[0]}' END";
    }
}
