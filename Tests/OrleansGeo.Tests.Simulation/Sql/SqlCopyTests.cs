using System.Text;
using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Tests COPY in the batches of a connection to another region than that of its table.</summary>
public sealed class SqlCopyTests
{
    private const string CopyIn = "COPY items (id, u) FROM STDIN CSV";

    private readonly ScenarioHost _host = new(880_031, syncMicros: 200);
    private readonly SqlClientSession _far;

    public SqlCopyTests()
    {
        _host.CreateItems("regional");
        _far = new(_host, node: 7);
    }

    [Fact]
    public void A_COPY_asks_for_its_data_and_writes_them_in_one_round_trip()
    {
        Assert.Equal(new SqlCopyRequest(Columns: 2, IsBinary: false), _far.Query(CopyIn).Batch.Copy);
        Assert.Equal(("COPY 2", 1), (Continue(CopyIn, 0, "1,10\n2,\n").ToString(), _far.Session.RoundTrips));

        var copied = Assert.Single(_far.Query("COPY items (u, id) TO STDOUT (HEADER)").Results);
        Assert.Equal(
            ["u\tid\n", "10\t1\n", "\\N\t2\n"], copied.Encoded!.Messages.Select(static one => Encoding.UTF8.GetString(one.AsSpan())));
        Assert.Equal(("COPY", 2, new SqlCopyRequest(2, false)), (copied.Command, copied.RowCount, copied.Encoded.Copy));
    }

    [Theory]
    [InlineData("3,3\n", "COPY 1; 3", "1; 2; 3")]
    [InlineData("3,2\n", "23505", "")]
    [InlineData("3\n", "22P04", "")]
    public void The_statements_around_two_COPYs_are_one_transaction(string lastData, string answer, string stored)
    {
        const string Script = $"INSERT INTO items (id) VALUES (1); {CopyIn}; {CopyIn}; SELECT count(*) FROM items";
        Assert.Equal("INSERT 1", _far.Run(Script));
        var second = Continue(Script, 1, "2,2\n");
        Assert.Equal(("COPY 1", true, ""), (second.ToString(), second.Batch.Copy is not null, Stored()));
        Assert.Equal((answer, stored), (Continue(Script, 2, lastData).ToString(), Stored()));
    }

    [Fact]
    public void A_COPY_that_cannot_run_fails_before_it_asks_for_data()
    {
        var missing = _far.Query("SELECT 1; COPY items (none) FROM STDIN");
        Assert.Equal(("1; 42703", "23", null), (missing.ToString(), missing.Batch.Error!.Facts![SqlFacts.Position], missing.Batch.Copy));
        Assert.Equal(("BEGIN; 25006", "ROLLBACK"), (_far.Run($"BEGIN READ ONLY; {CopyIn}"), _far.Run("ROLLBACK")));
        Assert.Contains("import", _host.Query(1, CopyIn).Error!.Detail, StringComparison.Ordinal);
        Assert.Equal("0A000", _host.Query(1, "COPY items TO STDOUT").State());
    }

    private SimSqlAnswer Continue(string text, int skipped, string data) => _far.Send(
        SimSqlConnection.Command(text) with { IsSimple = true, Skipped = skipped, CopyData = new([.. Encoding.UTF8.GetBytes(data)]) });

    private string Stored() => _host.Query(1, "SELECT id FROM items ORDER BY id").Text();
}
