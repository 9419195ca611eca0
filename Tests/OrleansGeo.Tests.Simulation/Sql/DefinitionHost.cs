using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Running;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Sql;

/// <summary>Executes DDL in a scenario, and describes the catalog.</summary>
internal static class DefinitionHost
{
    public static GeoResult<SqlResults> Define(
        this ScenarioHost host, string sql, string database = SqlHost.Database, RequestOptions? options = null, int node = 1) =>
        host.Ask(node, store => store.ExecuteSqlAsync(database, new(sql, []), ReadBound.Strong, options ?? SqlHost.Patient, default));

    /// <summary>Executes each statement of a text in a request of its own, as those for databases and placement need.</summary>
    public static void DefineEach(this ScenarioHost host, string sql, string database = SqlHost.Database)
    {
        foreach (var statement in Script.ParsePart(sql)[0].Statements)
        {
            Ok(host.Define(sql.Substring(statement.Offset, statement.Length), database));
        }
    }

    /// <summary>Executes a statement for each line. The line begins with its expected SQLSTATE, "ok" or "notice".</summary>
    public static void Expect(this ScenarioHost host, string lines, string database = SqlHost.Database)
    {
        var differences = new List<string>();
        foreach (var line in lines.Split('\n').Select(static line => line.Split(' ', 2, StringSplitOptions.TrimEntries)))
        {
            var answer = host.Define(line[1], database);
            var outcome = !answer.IsOk ? answer.Error.Facts![SqlFacts.State] : answer.Value.Items[^1].Notices.IsEmpty ? "ok" : "notice";
            if (outcome != line[0])
            {
                differences.Add($"{line[1]}: expected {line[0]}, got {outcome} {answer.Error?.Detail}");
            }
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    public static TableInfo TableOf(this ScenarioHost host, string table, string database = SqlHost.Database) =>
        Ok(host.Ask(1, store => store.GetTableAsync(new(database, table), ReadBound.Strong, SqlHost.Patient, default)));

    public static string ShowCreate(this ScenarioHost host, string table, string database = SqlHost.Database) =>
        Ok(host.Define($"SHOW CREATE TABLE \"{table}\"", database)).Items[0].Rows[0][1].AsString();
}
