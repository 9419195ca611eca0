using OrleansGeo.Benchmarks.Peers.Clients;

namespace OrleansGeo.Benchmarks.Peers.Tpcc;

/// <summary>
/// Checks the twelve consistency conditions of TPC-C, and as the last one that the tables have a row for each committed new order and
/// payment. The eleventh holds in the specification only before the first delivery, so it counts the deliveries here.
/// </summary>
internal sealed class TpccConsistency(TpccOptions size, IReadOnlyList<TpccSample> transactions)
{
    private const string OrdersOfDistrict = """
        LEFT JOIN (SELECT o_w_id, o_d_id, count(*) AS placed, max(o_id) AS last_order, sum(o_ol_cnt) AS ordered FROM orders GROUP BY 1, 2) o
        ON o_w_id = d_w_id AND o_d_id = d_id
        """;

    private const string NewOrdersOfDistrict = """
        LEFT JOIN (
            SELECT no_w_id, no_d_id, count(*) AS waiting, min(no_o_id) AS oldest, max(no_o_id) AS newest FROM new_order GROUP BY 1, 2) n
        ON no_w_id = d_w_id AND no_d_id = d_id
        """;

    private const string LinesOfOrder = """
        LEFT JOIN (
            SELECT ol_w_id, ol_d_id, ol_o_id, count(*) AS lines, count(ol_delivery_d) AS delivered,
                sum(ol_amount) FILTER (WHERE ol_delivery_d IS NOT NULL) AS amount
            FROM order_line GROUP BY 1, 2, 3) l
        ON ol_w_id = o_w_id AND ol_d_id = o_d_id AND ol_o_id = o_id
        """;

    private const string ChargesOfCustomer = $"""
        LEFT JOIN (SELECT o_w_id, o_d_id, o_c_id, sum(amount) AS charged FROM orders {LinesOfOrder} GROUP BY 1, 2, 3) o
        ON o_w_id = c_w_id AND o_d_id = c_d_id AND o_c_id = c_id
        """;

    /// <summary>Returns the numbers of the conditions that do not hold.</summary>
    public async Task<List<int>> FindViolatedAsync(CountingSession session)
    {
        var violated = new List<int>();
        foreach (var (position, wrongRows) in WrongRows().Index())
        {
            if (await session.RowAsync($"SELECT count(*) FROM {wrongRows}") is not [0L])
            {
                violated.Add(position + 1);
            }
        }

        return violated;
    }

    /// <summary>Requires that all conditions hold.</summary>
    /// <exception cref="BenchFailedException">A condition does not hold.</exception>
    public async Task CheckAsync(CountingSession session, string system)
    {
        if (await FindViolatedAsync(session) is [_, ..] violated)
        {
            throw new BenchFailedException($"the consistency conditions {string.Join(", ", violated)} of TPC-C do not hold on {system}");
        }
    }

    private long RowsAfter(TpccKind kind) => ((long)size.Warehouses * TpccOptions.Districts * size.Customers)
        + transactions.Count(one => one.Kind == kind && one.Cost.IsCommitted);

    private string[] WrongRows() =>
    [
        """
        warehouse LEFT JOIN (SELECT d_w_id, sum(d_ytd) AS paid FROM district GROUP BY 1) d ON d_w_id = w_id
        WHERE w_ytd IS DISTINCT FROM paid
        """,
        $"district {OrdersOfDistrict} {NewOrdersOfDistrict} WHERE d_next_o_id - 1 IS DISTINCT FROM last_order OR newest <> last_order",
        $"district {NewOrdersOfDistrict} WHERE newest - oldest + 1 <> waiting",
        $"""
        district {OrdersOfDistrict}
        LEFT JOIN (SELECT ol_w_id, ol_d_id, count(*) AS lines FROM order_line GROUP BY 1, 2) l ON ol_w_id = d_w_id AND ol_d_id = d_id
        WHERE ordered IS DISTINCT FROM lines
        """,
        """
        orders LEFT JOIN new_order ON no_w_id = o_w_id AND no_d_id = o_d_id AND no_o_id = o_id
        WHERE (o_carrier_id IS NULL) = (no_o_id IS NULL)
        """,
        $"orders {LinesOfOrder} WHERE o_ol_cnt IS DISTINCT FROM lines",
        $"orders {LinesOfOrder} WHERE delivered <> CASE WHEN o_carrier_id IS NULL THEN 0 ELSE lines END",
        """
        warehouse LEFT JOIN (SELECT h_w_id, sum(h_amount) AS paid FROM history GROUP BY 1) h ON h_w_id = w_id
        WHERE w_ytd IS DISTINCT FROM paid
        """,
        """
        district LEFT JOIN (SELECT h_w_id, h_d_id, sum(h_amount) AS paid FROM history GROUP BY 1, 2) h ON h_w_id = d_w_id AND h_d_id = d_id
        WHERE d_ytd IS DISTINCT FROM paid
        """,
        $"""
        customer {ChargesOfCustomer}
        LEFT JOIN (SELECT h_c_w_id, h_c_d_id, h_c_id, sum(h_amount) AS paid FROM history GROUP BY 1, 2, 3) h
        ON h_c_w_id = c_w_id AND h_c_d_id = c_d_id AND h_c_id = c_id
        WHERE c_balance IS DISTINCT FROM coalesce(charged, 0) - paid
        """,
        $"""
        district {OrdersOfDistrict} {NewOrdersOfDistrict}
        LEFT JOIN (SELECT c_w_id, c_d_id, sum(c_delivery_cnt) AS deliveries FROM customer GROUP BY 1, 2) c
        ON c_w_id = d_w_id AND c_d_id = d_id
        WHERE placed - coalesce(waiting, 0) IS DISTINCT FROM {size.Delivered} + deliveries
        """,
        $"customer {ChargesOfCustomer} WHERE c_balance + c_ytd_payment IS DISTINCT FROM coalesce(charged, 0)",
        $"""
        (SELECT count(*) AS placed FROM orders) o, (SELECT count(*) AS payments FROM history) h
        WHERE placed <> {RowsAfter(TpccKind.NewOrder)} OR payments <> {RowsAfter(TpccKind.Payment)}
        """,
    ];
}
