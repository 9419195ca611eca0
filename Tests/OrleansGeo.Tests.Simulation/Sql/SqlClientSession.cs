using OrleansGeo.Simulation.Cluster;
using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>A connection to one node of a scenario. Each call runs the world until it is answered.</summary>
internal sealed class SqlClientSession(ScenarioHost host, int node)
{
    private readonly SimSqlConnection _connection = new(host.StoreOf(new(node))!, SqlHost.Database);

    public SqlSession Session => _connection.Session;

    public SimSqlConnection Connection => _connection;

    public SimSqlAnswer Query(string sql) => host.Ask(node, _ => _connection.QueryAsync(sql));

    /// <summary>Sends a simple query, and returns <see cref="SimSqlAnswer.ToString"/>.</summary>
    public string Run(string sql) => Query(sql).ToString();

    public SimSqlAnswer Send(params SqlCommand[] commands) => Send(new SqlBatch(Session, [.. commands]));

    public SimSqlAnswer Send(SqlBatch batch) => host.Ask(node, _ => _connection.SendAsync(batch));
}
