using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql.Levels;

/// <summary>A cluster with the tables sales and stock. Each has one row, whose v is 10. The table sales is in the home region.</summary>
internal sealed class LevelStory
{
    public const string Sales = "SELECT sum(v) FROM sales";
    public const string Stock = "SELECT sum(v) FROM stock";
    public const string Postgres = "SET geo.isolation_levels = postgresql";
    public const string BeginSnapshot = $"{Postgres}; BEGIN ISOLATION LEVEL REPEATABLE READ";
    public const string InEurope = "REGIONAL IN \"europe-west1\"";

    private readonly LockStory _story = new();

    public LevelStory(string stockLocality = "REGIONAL")
    {
        Ok(Host.Define(
            $"CREATE TABLE sales (id int PRIMARY KEY, v int); CREATE TABLE stock (id int PRIMARY KEY, v int) LOCALITY {stockLocality}"));
        Ok(Host.Query(1, "INSERT INTO sales VALUES (1, 10); INSERT INTO stock VALUES (1, 10)"));
        Host.RunFor(3_000);
    }

    public static TableRef SalesTable { get; } = new(SqlHost.Database, "sales");

    public static TableRef StockTable { get; } = new(SqlHost.Database, "stock");

    public ScenarioHost Host => _story.Host;

    /// <summary>Connects, and sends statements that must succeed.</summary>
    public SimSqlConnection Begin(int node, string text)
    {
        var connection = _story.Connect(node);
        Assert.Null(Ask(connection, text).Error);
        return connection;
    }

    public SimSqlAnswer Ask(SimSqlConnection connection, string text) => _story.Finish(_story.Start(connection, text));

    /// <inheritdoc cref="LockStory.Send"/>
    public string Send(SimSqlConnection connection, string text) => Ask(connection, text).Text;

    /// <summary>Moves one unit from stock to sales.</summary>
    public void Sell() => Ok(Host.Query(1, "UPDATE sales SET v = v + 1; UPDATE stock SET v = v - 1"));
}
