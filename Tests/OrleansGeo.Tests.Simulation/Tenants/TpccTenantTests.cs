using System.Globalization;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Sql;
using OrleansGeo.Tests.Simulation.Sql.Scripts;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;
using static OrleansGeo.Tests.Simulation.Tenants.TenantStory;

namespace OrleansGeo.Tests.Simulation.Tenants;

/// <summary>
/// Counts the round trips of TPC-C whose warehouses are tenants, through a node in their region. That is Europe, which is not the primary
/// region. The tables, the requests and PostgreSQL's results are those of <see cref="ApplicationTests"/>, with the foreign keys of TPC-C.
/// </summary>
[Long]
public sealed class TpccTenantTests(ITestOutputHelper output)
{
    private const int Near = 1;
    private const int Far = 2;

    private const string ForeignKeys = """
        ALTER TABLE district ADD FOREIGN KEY (d_w_id) REFERENCES warehouse;
        ALTER TABLE customer ADD FOREIGN KEY (c_w_id, c_d_id) REFERENCES district;
        ALTER TABLE history ADD FOREIGN KEY (h_c_w_id, h_c_d_id, h_c_id) REFERENCES customer;
        ALTER TABLE history ADD FOREIGN KEY (h_w_id, h_d_id) REFERENCES district;
        ALTER TABLE orders ADD FOREIGN KEY (o_w_id, o_d_id, o_c_id) REFERENCES customer;
        ALTER TABLE new_order ADD FOREIGN KEY (no_w_id, no_d_id, no_o_id) REFERENCES orders;
        ALTER TABLE order_line ADD FOREIGN KEY (ol_w_id, ol_d_id, ol_o_id) REFERENCES orders;
        ALTER TABLE order_line ADD FOREIGN KEY (ol_supply_w_id, ol_i_id) REFERENCES stock;
        ALTER TABLE stock ADD FOREIGN KEY (s_w_id) REFERENCES warehouse;
        ALTER TABLE stock ADD FOREIGN KEY (s_i_id) REFERENCES item
        """;

    private static readonly Dictionary<string, string> s_warehouseColumns = new(StringComparer.Ordinal)
    {
        ["district"] = "d_w_id",
        ["customer"] = "c_w_id",
        ["history"] = "h_w_id",
        ["orders"] = "o_w_id",
        ["new_order"] = "no_w_id",
        ["order_line"] = "ol_w_id",
        ["stock"] = "s_w_id",
    };

    private readonly ScenarioHost _host = new(880_104, syncMicros: 200);
    private readonly List<TranscriptEntry> _script = ScriptFiles.Read("Applications/tpcc.sql").Entries;

    [Theory]
    [InlineData("ZONE", 0)]
    [InlineData("REGION", 1)]
    public void The_five_transactions_cost_only_the_round_trip_of_their_commit(string goal, int ofCommit)
    {
        Load(goal);
        var costs = new List<(string, int)>();
        foreach (var entry in _script.Where(static entry => entry.Directive("request") is not null && !ResultText.Fails(entry.Result)))
        {
            var answer = _host.Run(entry, Europe, SqlHost.Patient);
            Assert.Equal(entry.Result, ScriptAnswer.Of(answer).Print(entry));
            costs.Add((entry.Directive("request")!, answer.Meta.RoundTrips));
        }

        Assert.Equal(
            [("New-Order", ofCommit), ("Payment", ofCommit), ("Order-Status", 0), ("Delivery", ofCommit), ("Stock-Level", 0)], costs);
    }

    [Theory]
    [InlineData("ZONE", 0)]
    [InlineData("REGION", 1)]
    public void Only_an_order_with_stock_from_another_region_costs_more(string goal, int ofCommit)
    {
        Load(goal);
        Ok(_host.Query(Europe, $"UPDATE warehouse SET region = 'us-east1' WHERE w_id = {Far}"));
        _host.RunFor(10_000);
        Func<int, int>[] forms =
        [
            OrderAtOnce, supplier => OrderInSteps(LockStory.Serializable, supplier),
            supplier => OrderInSteps(LockStory.ReadCommitted, supplier),
        ];

        foreach (var order in forms)
        {
            var (before, remote, after) = (order(Near), order(Far), order(Near));
            output.WriteLine($"{remote} round trips with one line of remote stock");
            Assert.Equal((ofCommit, ofCommit), (before, after));
            Assert.InRange(remote, ofCommit + 1, ofCommit + 8);
        }
    }

    [Fact]
    public void The_number_of_an_order_is_sought_in_all_regions_unless_its_table_refers_to_the_warehouse()
    {
        Load("ZONE");
        Ok(_host.Define("ALTER TABLE orders DROP CONSTRAINT of_warehouse"));
        _host.RunFor(10_000);

        Assert.Equal(1, OrderInSteps(LockStory.Serializable, Near));
    }

    private static string WithLocality(string definition) => definition.Split(' ') switch
    {
        [_, "TABLE", "warehouse", ..] => $"{definition[..^1]} LOCALITY REGIONAL BY ROW",
        [_, "TABLE", "item", ..] => $"{definition[..^1]} LOCALITY GLOBAL",
        [_, "TABLE", var name, ..] => $"{definition[..^1]} LOCALITY REGIONAL BY ROW FOLLOWS warehouse ({s_warehouseColumns[name]})",
        _ => definition,
    };

    private void Load(string goal)
    {
        Ok(_host.Define($"ALTER DATABASE geo SURVIVE {goal} FAILURE"));
        var definitions = _script.FindAll(static entry => entry.Sql.StartsWith("CREATE ", StringComparison.Ordinal));
        definitions.ForEach(entry => Ok(_host.Define(WithLocality(entry.Sql))));
        _host.DefineEach(ForeignKeys);

        // TPC-C lacks this key. Without it, the primary key of an order contains no foreign key.
        Ok(_host.Define("ALTER TABLE orders ADD CONSTRAINT of_warehouse FOREIGN KEY (o_w_id) REFERENCES warehouse"));
        _host.RunFor(10_000);
        Ok(_host.Run(_script[definitions.Count], Europe, SqlHost.Patient));
        _host.RunFor(10_000);
    }

    private int OrderAtOnce(int supplier)
    {
        var order = _script.First(static entry => entry.Directive("request") == "New-Order");
        var answer = _host.Run(
            order with { Comments = [$"-- parameters: [1, 3, 2, [7, 3], [1, {supplier}], [5, 4]]"] }, Europe, SqlHost.Patient);
        Ok(answer);
        return answer.Meta.RoundTrips;
    }

    // Sends one statement at a time, as the terminals of the benchmark do.
    private int OrderInSteps(string level, int supplier)
    {
        var (session, roundTrips) = (new SqlClientSession(_host, Europe), 0);
        Assert.Null(session.Query("SET geo.isolation_levels = 'postgresql'").Error);
        Assert.Null(session.Query($"BEGIN ISOLATION LEVEL {level}").Error);
        Send("SELECT w_tax FROM warehouse WHERE w_id = 1");
        var order = Send("UPDATE district SET d_next_o_id = d_next_o_id + 1 WHERE d_w_id = 1 AND d_id = 3 RETURNING d_next_o_id - 1");
        Send("SELECT c_discount, c_last, c_credit FROM customer WHERE c_w_id = 1 AND c_d_id = 3 AND c_id = 2");
        Send($"INSERT INTO orders VALUES (1, 3, {order}, 2, now(), NULL, 2)");
        Send($"INSERT INTO new_order VALUES (1, 3, {order})");
        foreach (var (item, from) in new[] { (1, Near), (2, supplier) })
        {
            Send($"SELECT i_price, i_name FROM item WHERE i_id = {item}");
            Send($"SELECT s_quantity FROM stock WHERE s_w_id = {from} AND s_i_id = {item} FOR UPDATE");
            Send($"UPDATE stock SET s_quantity = s_quantity - 1, s_ytd = s_ytd + 1 WHERE s_w_id = {from} AND s_i_id = {item}");
            Send($"INSERT INTO order_line VALUES (1, 3, {order}, {item}, {item}, {from}, NULL, 1, 2.50)");
        }

        Send("COMMIT");
        return roundTrips;

        string Send(string sql)
        {
            var answer = session.Query(sql);
            Assert.Null(answer.Error);
            roundTrips += int.Parse(session.Query("SHOW geo.round_trips").Text, CultureInfo.InvariantCulture);
            return answer.Text;
        }
    }
}
