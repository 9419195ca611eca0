using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Backups;
using OrleansGeo.Tests.Simulation.Sql;
using static OrleansGeo.Tests.Simulation.Constraints.ConstraintStory;
using static OrleansGeo.Tests.Simulation.Scenarios.Answers;

namespace OrleansGeo.Tests.Simulation.Constraints;

/// <summary>A cluster with the tables parents (id, u, n) and children (id, up), and short ways to use them.</summary>
internal sealed class FamilyStory(ulong seed)
{
    public static TableRef Parents { get; } = new(BackupStory.Database, "parents");

    public static TableRef Children { get; } = new(BackupStory.Database, "children");

    public ConstraintStory Story { get; } = new(seed);

    public BackupStory Cluster => Story.Cluster;

    public ScenarioHost Host => Story.Host;

    public static RowWrite Child(int id, int? parent) => Write(WriteKind.Put, id, ("up", parent));

    public static RowWrite Delete(int id) => Write(WriteKind.Delete, id);

    /// <summary>Creates the tables and the parents 1, 2 and 3. The constraint is called up; without a definition there is none.</summary>
    public void Create(string? references, string parents = "REGIONAL", string children = "REGIONAL") => Run($"""
        CREATE TABLE parents (id int PRIMARY KEY, u int UNIQUE, n int) LOCALITY {parents};
        CREATE TABLE children (id int PRIMARY KEY, up int {(references is null ? "" : $"CONSTRAINT up REFERENCES {references}")})
            LOCALITY {children};
        INSERT INTO parents VALUES (1, 1, 0), (2, 2, 0), (3, 3, 0)
        """);

    /// <summary>Executes statements, and returns their rows.</summary>
    public string Run(string sql, string database = BackupStory.Database) => Host.Define(sql, database).Text();

    public string Try(string sql, string database = BackupStory.Database) => Describe(Host.Define(sql, database).Error);

    /// <summary>Describes the foreign keys of a table.</summary>
    public string KeysOf(TableRef table) => string.Join("; ", Story.SpecOf(table).ForeignKeys.Select(
        static key => $"{key.Name} {key.ReferencedTable}({string.Join(',', key.ReferencedColumns)}){(key.Valid ? "" : " not valid")}"));

    /// <summary>Begins an open transaction on a node. The result executes its steps.</summary>
    public Func<TransactionStep, GeoResult<TransactionAnswer>> Begin(int node = 1)
    {
        var id = Ok(Host.Ask(node, store => store.BeginTransactionAsync(BackupStory.Database, new(), Patient, default))).Id;
        return step => Host.Ask(node, store => store.StepTransactionAsync(BackupStory.Database, id, step, Patient, default));
    }

    /// <summary>Waits until all operations have ended and every node knows it: a node describes a table from its own view.</summary>
    public void AwaitOperations()
    {
        Host.RunUntil(
            () => Host.Cluster.View.Operations.Values.All(static operation => operation.HasEnded), 60_000, "an operation does not end");
        var applied = Host.Cluster.View.Applied;
        Host.RunUntil(
            () => Host.Cluster.Cluster.Nodes.Values.All(node => node.Node is not { } running || running.System.Applied >= applied),
            60_000,
            "a node does not learn of the end");
    }
}
