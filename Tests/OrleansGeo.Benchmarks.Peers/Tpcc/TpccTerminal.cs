using System.Data;
using System.Globalization;
using OrleansGeo.Benchmarks.Peers.Clients;

namespace OrleansGeo.Benchmarks.Peers.Tpcc;

/// <summary>The five transactions of TPC-C.</summary>
internal enum TpccKind
{
    NewOrder,
    Payment,
    OrderStatus,
    Delivery,
    StockLevel,
}

/// <summary>
/// Executes the transactions of one warehouse. It draws the inputs of each once, so a repeated attempt does the same. Rows that it changes
/// are locked with their read, so the results are consistent at READ COMMITTED too.
/// </summary>
internal sealed class TpccTerminal(CountingSession session, TpccOptions options, int warehouse, TpccRandom random)
{
    private const string OfCustomer = "WHERE c_w_id = $1 AND c_d_id = $2 AND c_id = $3";
    private const string OfLines = "WHERE ol_w_id = $1 AND ol_d_id = $2 AND ol_o_id = $3";

    public Task<TransactionCost> RunAsync(TpccKind kind)
    {
        var district = random.District();
        var level = kind == TpccKind.StockLevel && !options.IsOptimistic ? IsolationLevel.ReadCommitted : options.Isolation;
        return session.TransactAsync(level, kind switch
        {
            TpccKind.NewOrder => DrawNewOrder(district),
            TpccKind.Payment => DrawPayment(district),
            TpccKind.OrderStatus => With(DrawCustomer(warehouse, district), ShowOrderAsync),
            TpccKind.Delivery => With(random.Between(1, 10), DeliverAsync),
            _ => With(random.Between(10, 20), threshold => CountLowStockAsync(district, threshold)),
        });
    }

    private static Func<Task<bool>> With<T>(T input, Func<T, Task<bool>> body) => () => body(input);

    // One order in a hundred names an item that does not exist. All orders lock their stock in the same order.
    private Func<Task<bool>> DrawNewOrder(int district)
    {
        var lines = Enumerable.Range(0, random.Between(5, 15))
            .Select(_ => new Line(random.Item(), random.Warehouse(warehouse, otherPercent: 1), random.Between(1, 10)))
            .OrderBy(static line => (line.Item, line.Supplier)).ToArray();
        if (random.Percent(1))
        {
            lines[^1] = lines[^1] with { Item = options.Items + 1 };
        }

        return With(random.Customer(), customer => OrderAsync(district, customer, lines));
    }

    private Func<Task<bool>> DrawPayment(int district)
    {
        var home = random.Warehouse(warehouse, otherPercent: 15);
        var customer = DrawCustomer(home, home == warehouse ? district : random.District());
        return With(random.Cents(100, 500_000), amount => PayAsync(district, customer, amount));
    }

    private Customer DrawCustomer(int home, int district) =>
        new(home, district, random.Customer(), random.Percent(60) ? random.LastName() : null);

    private async Task<bool> OrderAsync(int district, int customer, Line[] lines)
    {
        await session.RowAsync("SELECT w_tax FROM warehouse WHERE w_id = $1", warehouse);
        var next = await session.RowAsync(
            "UPDATE district SET d_next_o_id = d_next_o_id + 1 WHERE d_w_id = $1 AND d_id = $2 RETURNING d_next_o_id - 1, d_tax",
            warehouse, district);
        await session.RowAsync($"SELECT c_discount, c_last, c_credit FROM customer {OfCustomer}", warehouse, district, customer);
        var (order, isLocal) = ((int)next[0], Array.TrueForAll(lines, line => line.Supplier == warehouse));
        await session.QueryAsync(
            "INSERT INTO orders (o_w_id, o_d_id, o_id, o_c_id, o_entry_d, o_ol_cnt, o_all_local) VALUES ($1, $2, $3, $4, $5, $6, $7)",
            warehouse, district, order, customer, DateTime.UtcNow, lines.Length, isLocal ? 1 : 0);
        await session.QueryAsync("INSERT INTO new_order (no_w_id, no_d_id, no_o_id) VALUES ($1, $2, $3)", warehouse, district, order);
        foreach (var (position, line) in lines.Index())
        {
            if (await session.QueryAsync("SELECT i_price, i_name, i_data FROM item WHERE i_id = $1", line.Item) is not [var item])
            {
                return false;
            }

            var label = await TakeStockAsync(district, line);
            await session.QueryAsync(
                """
                INSERT INTO order_line (ol_w_id, ol_d_id, ol_o_id, ol_number, ol_i_id, ol_supply_w_id, ol_quantity, ol_amount, ol_dist_info)
                VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9)
                """,
                warehouse, district, order, position + 1, line.Item, line.Supplier, line.Quantity, line.Quantity * (decimal)item[0], label);
        }

        return true;
    }

    // Returns the label of the stock for the district. Stock that runs low is filled up.
    private async Task<object> TakeStockAsync(int district, Line line)
    {
        var stock = await session.RowAsync(
            $"SELECT s_quantity, s_dist_{district:00}, s_data FROM stock WHERE s_w_id = $1 AND s_i_id = $2 FOR UPDATE",
            line.Supplier, line.Item);
        var left = (int)stock[0] - line.Quantity;
        await session.QueryAsync(
            """
            UPDATE stock SET s_quantity = $3, s_ytd = s_ytd + $4, s_order_cnt = s_order_cnt + 1, s_remote_cnt = s_remote_cnt + $5
            WHERE s_w_id = $1 AND s_i_id = $2
            """,
            line.Supplier, line.Item, left < 10 ? left + 91 : left, line.Quantity, line.Supplier == warehouse ? 0 : 1);
        return stock[1];
    }

    private async Task<bool> PayAsync(int district, Customer customer, decimal amount)
    {
        var ofWarehouse = await session.RowAsync(
            "UPDATE warehouse SET w_ytd = w_ytd + $2 WHERE w_id = $1 RETURNING w_name, w_street_1, w_street_2, w_city, w_state, w_zip",
            warehouse, amount);
        var ofDistrict = await session.RowAsync(
            """
            UPDATE district SET d_ytd = d_ytd + $3 WHERE d_w_id = $1 AND d_id = $2
            RETURNING d_name, d_street_1, d_street_2, d_city, d_state, d_zip
            """,
            warehouse, district, amount);
        var id = await FindAsync(customer);
        var note = string.Create(
            CultureInfo.InvariantCulture, $"{id} {customer.District} {customer.Warehouse} {district} {warehouse} {amount} ");
        await session.RowAsync(
            $"""
            UPDATE customer SET c_balance = c_balance - $4, c_ytd_payment = c_ytd_payment + $4, c_payment_cnt = c_payment_cnt + 1,
                c_data = CASE c_credit WHEN 'BC' THEN left($5 || c_data, 500) ELSE c_data END
            {OfCustomer}
            RETURNING c_first, c_middle, c_last, c_street_1, c_street_2, c_city, c_state, c_zip, c_phone, c_since, c_credit, c_credit_lim,
                c_discount, c_balance, CASE c_credit WHEN 'BC' THEN left(c_data, 200) END
            """,
            customer.Warehouse, customer.District, id, amount, note);
        await session.QueryAsync(
            """
            INSERT INTO history (h_w_id, h_d_id, h_c_w_id, h_c_d_id, h_c_id, h_date, h_amount, h_data)
            VALUES ($1, $2, $3, $4, $5, $6, $7, $8)
            """,
            warehouse, district, customer.Warehouse, customer.District, id, DateTime.UtcNow, amount,
            $"{ofWarehouse[0]}    {ofDistrict[0]}");
        return true;
    }

    private async Task<bool> ShowOrderAsync(Customer customer)
    {
        var (district, id) = (customer.District, await FindAsync(customer));
        await session.RowAsync($"SELECT c_balance, c_first, c_middle, c_last FROM customer {OfCustomer}", warehouse, district, id);
        var order = await session.RowAsync(
            "SELECT o_id, o_entry_d, o_carrier_id FROM orders WHERE o_w_id = $1 AND o_d_id = $2 AND o_c_id = $3 ORDER BY o_id DESC LIMIT 1",
            warehouse, district, id);
        await session.QueryAsync(
            $"SELECT ol_i_id, ol_supply_w_id, ol_quantity, ol_amount, ol_delivery_d FROM order_line {OfLines}",
            warehouse, district, order[0]);
        return true;
    }

    // Delivers the oldest new order of each district that has one.
    private async Task<bool> DeliverAsync(int carrier)
    {
        for (var district = 1; district <= TpccOptions.Districts; district++)
        {
            var oldest = await session.QueryAsync(
                "SELECT no_o_id FROM new_order WHERE no_w_id = $1 AND no_d_id = $2 ORDER BY no_o_id LIMIT 1 FOR UPDATE",
                warehouse, district);
            if (oldest is not [[var order]])
            {
                continue;
            }

            await session.QueryAsync(
                "DELETE FROM new_order WHERE no_w_id = $1 AND no_d_id = $2 AND no_o_id = $3", warehouse, district, order);
            var customer = await session.RowAsync(
                "UPDATE orders SET o_carrier_id = $4 WHERE o_w_id = $1 AND o_d_id = $2 AND o_id = $3 RETURNING o_c_id",
                warehouse, district, order, carrier);
            await session.QueryAsync($"UPDATE order_line SET ol_delivery_d = $4 {OfLines}", warehouse, district, order, DateTime.UtcNow);
            var total = await session.RowAsync($"SELECT sum(ol_amount) FROM order_line {OfLines}", warehouse, district, order);
            await session.QueryAsync(
                $"UPDATE customer SET c_balance = c_balance + $4, c_delivery_cnt = c_delivery_cnt + 1 {OfCustomer}",
                warehouse, district, customer[0], total[0]);
        }

        return true;
    }

    private async Task<bool> CountLowStockAsync(int district, int threshold)
    {
        var next = await session.RowAsync("SELECT d_next_o_id FROM district WHERE d_w_id = $1 AND d_id = $2", warehouse, district);
        await session.RowAsync(
            """
            SELECT count(DISTINCT s_i_id) FROM order_line JOIN stock ON s_w_id = $1 AND s_i_id = ol_i_id
            WHERE ol_w_id = $1 AND ol_d_id = $2 AND ol_o_id >= $3 - 20 AND ol_o_id < $3 AND s_quantity < $4
            """,
            warehouse, district, next[0], threshold);
        return true;
    }

    // Of the customers with one last name, the one in the middle is meant.
    private async Task<int> FindAsync(Customer customer)
    {
        if (customer.LastName is not { } name)
        {
            return customer.Id;
        }

        var named = await session.QueryAsync(
            "SELECT c_id FROM customer WHERE c_w_id = $1 AND c_d_id = $2 AND c_last = $3 ORDER BY c_first",
            customer.Warehouse, customer.District, name);
        return (int)named[(named.Count - 1) / 2][0];
    }

    private sealed record Line(int Item, int Supplier, int Quantity);

    // The id counts only without a last name.
    private sealed record Customer(int Warehouse, int District, int Id, string? LastName);
}
