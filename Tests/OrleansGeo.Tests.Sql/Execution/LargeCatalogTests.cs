using OrleansGeo.Protocol;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>The work of a change of the schema must not grow with the tables that it does not name.</summary>
[Long]
public sealed class LargeCatalogTests
{
    private const string Migration = """
        CREATE TABLE fresh (id serial PRIMARY KEY, a int UNIQUE, parent int REFERENCES t5);
        CREATE INDEX ON fresh (parent);
        ALTER TABLE t5 ADD b text;
        ALTER TABLE t5 RENAME TO other;
        DROP INDEX fresh_parent_idx;
        DROP TABLE other CASCADE
        """;

    private static readonly DatabaseRecord s_database = new(1, new("shop", "east", ["east"], SurvivalGoal.Zone), HlcTimestamp.Zero);

    private SystemView _view = SystemView.Empty with { Databases = SystemView.Empty.Databases.Add("shop", s_database) };
    private long _nextId = 100;

    [Fact]
    public void A_migration_allocates_hardly_more_beside_five_thousand_tables()
    {
        AddTables(0, 50);
        BytesOfMigration();
        var few = BytesOfMigration();
        AddTables(50, 5_000);

        Assert.InRange(BytesOfMigration(), few / 2, few * 3 / 2);
    }

    private void AddTables(int from, int to)
    {
        for (var i = from; i < to; i++)
        {
            _view = Apply(_view, $"CREATE TABLE t{i} (id serial PRIMARY KEY, a int UNIQUE, parent int REFERENCES t{Math.Max(0, i - 1)})");
        }
    }

    private long BytesOfMigration()
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        var view = Apply(_view, Migration);
        var bytes = GC.GetAllocatedBytesForCurrentThread() - before;
        Assert.Empty(view.Tables[("shop", "t6")].Info.Spec.ForeignKeys);
        return bytes;
    }

    private SystemView Apply(SystemView view, string text)
    {
        foreach (var statement in SqlParser.Parse(text).Cast<DefinitionStatement>())
        {
            var plan = DefinitionPlanner.Plan(statement, s_database, view, new(), ClusterVersion.Third, connection: null);
            var edits = new CatalogEdits(view, s_database.Spec, _nextId, new(HlcTimestamp.Zero, "east", 0), new(1));
            plan.Steps.ForEach(step => Assert.Null(edits.Apply(step.Edit)));
            _nextId += plan.Steps.Sum(step => step.Edit.IdsIn(s_database.Spec));
            view = edits.View;
        }

        return view;
    }
}
