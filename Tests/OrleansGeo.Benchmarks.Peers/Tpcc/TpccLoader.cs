using System.Globalization;
using OrleansGeo.Benchmarks.Peers.Clients;

namespace OrleansGeo.Benchmarks.Peers.Tpcc;

/// <summary>Creates the tables and fills them with COPY. Every system gets the same rows.</summary>
internal sealed class TpccLoader(CountingSession session, TpccOptions size)
{
    private const int RowsPerCopy = 5_000;
    private const string Date = "2020-01-01 00:00:00+00";
    private const decimal FirstPayment = 10.00m;

    private readonly TpccRandom _random = new(size, seed: 1);

    private static IEnumerable<int> Districts => Enumerable.Range(1, TpccOptions.Districts);

    /// <summary>See <see cref="TpccSchema.Statements"/> for the regions.</summary>
    public async Task LoadAsync(ImmutableArray<string> regions)
    {
        foreach (var statement in TpccSchema.Statements(size, regions))
        {
            await session.QueryAsync(statement);
        }

        await CopyAsync(TpccSchema.Item, Enumerable.Range(1, size.Items).Select(Item));
        foreach (var warehouse in Enumerable.Range(1, size.Warehouses))
        {
            await LoadWarehouseAsync(warehouse);
        }

        await session.QueryAsync("ANALYZE");
    }

    private static string LineOf(object?[] row) =>
        string.Join('\t', row.Select(static value => value is null ? @"\N" : Convert.ToString(value, CultureInfo.InvariantCulture)));

    private async Task LoadWarehouseAsync(int warehouse)
    {
        var paid = FirstPayment * size.Customers;
        await CopyAsync(
            TpccSchema.Warehouse, [[warehouse, _random.Text(6, 10), _random.Rate(2_000), paid * TpccOptions.Districts, .. Address()]]);
        await CopyAsync(TpccSchema.District, Districts.Select(object?[] (district) =>
            [warehouse, district, _random.Text(6, 10), _random.Rate(2_000), paid, size.Customers + 1, .. Address()]));
        await CopyAsync(TpccSchema.Stock, Enumerable.Range(1, size.Items).Select(item => Stock(warehouse, item)));

        var orders = Districts.SelectMany(district => _random.Shuffled(Enumerable.Range(1, size.Customers))
            .Select((customer, i) => new Order(warehouse, district, i + 1, customer, _random.Between(5, 15), i < size.Delivered))).ToList();
        await CopyAsync(TpccSchema.Customer, orders.Select(order => Customer(warehouse, order.District, order.Id)));
        await CopyAsync(TpccSchema.History, orders.Select(object?[] (order) =>
            [warehouse, order.District, warehouse, order.District, order.Customer, Date, FirstPayment, _random.Text(12, 24)]));
        await CopyAsync(TpccSchema.Orders, orders.Select(object?[] (order) =>
            [.. order.Key, order.Customer, Date, order.IsDelivered ? _random.Between(1, 10) : null, order.Lines, 1]));
        await CopyAsync(TpccSchema.NewOrder, orders.Where(static order => !order.IsDelivered).Select(static order => order.Key));
        await CopyAsync(TpccSchema.OrderLine, orders.SelectMany(order => Enumerable.Range(1, order.Lines).Select(i => Line(order, i))));
    }

    private async Task CopyAsync(TpccTable table, IEnumerable<object?[]> rows)
    {
        foreach (var some in rows.Chunk(RowsPerCopy))
        {
            await session.CopyAsync($"COPY {table.Name} ({string.Join(", ", table.ColumnNames)}) FROM STDIN", some.Select(LineOf));
        }
    }

    private object?[] Item(int id) => [id, _random.Between(1, 10_000), _random.Text(14, 24), _random.Cents(100, 10_000), Description()];

    private object?[] Stock(int warehouse, int item) =>
        [warehouse, item, _random.Between(10, 100), 0, 0, 0, Description(), .. Districts.Select(_ => _random.Text(24, 24))];

    // Every last name has at least one customer.
    private object?[] Customer(int warehouse, int district, int id) =>
    [
        warehouse, district, id, _random.Text(8, 16), "OE", id <= size.LastNames ? TpccRandom.LastNameOf(id - 1) : _random.LastName(),
        _random.Text(16, 16), Date, _random.Percent(10) ? "BC" : "GC", 50_000m, _random.Rate(5_000), -FirstPayment, FirstPayment, 1, 0,
        _random.Text(300, 500), .. Address(),
    ];

    private object?[] Line(Order order, int number) =>
    [
        .. order.Key, number, _random.Between(1, size.Items), order.Warehouse, order.IsDelivered ? Date : null, 5,
        order.IsDelivered ? 0m : _random.Cents(1, 999_999), _random.Text(24, 24),
    ];

    private object?[] Address() =>
        [_random.Text(10, 20), _random.Text(10, 20), _random.Text(10, 20), _random.Text(2, 2), $"{_random.Between(1_000, 9_999)}11111"];

    private string Description() => _random.Percent(10) ? $"{_random.Text(9, 21)}ORIGINAL{_random.Text(9, 21)}" : _random.Text(26, 50);

    private sealed record Order(int Warehouse, int District, int Id, int Customer, int Lines, bool IsDelivered)
    {
        public object?[] Key => [Warehouse, District, Id];
    }
}
