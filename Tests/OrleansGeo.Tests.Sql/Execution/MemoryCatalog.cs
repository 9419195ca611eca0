using OrleansGeo.Protocol;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Definitions;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>Changes and queries the catalog of the database "shop" in a view, without a node.</summary>
internal sealed class MemoryCatalog
{
    private long _nextId = 100;

    public SystemView View { get; private set; } = SystemView.Empty with
    {
        Databases = SystemView.Empty.Databases.Add("shop", new(1, new("shop", "east", ["east"], SurvivalGoal.Zone), HlcTimestamp.Zero)),
    };

    /// <summary>Adds tables that have a primary key, two indexes, and a foreign key to the table before.</summary>
    public void AddTables(int from, int to)
    {
        for (var i = from; i < to; i++)
        {
            var parent = Math.Max(0, i - 1);
            Change($"CREATE TABLE t{i} (id serial PRIMARY KEY, a int UNIQUE, parent int UNIQUE REFERENCES t{parent})");
        }
    }

    public void Change(string text) => View = After(text);

    /// <summary>Returns the view after some statements, and leaves <see cref="View"/> as it is.</summary>
    public SystemView After(string text)
    {
        var view = View;
        foreach (var statement in SqlParser.Parse(text).Cast<DefinitionStatement>())
        {
            var database = view.Databases["shop"];
            var plan = DefinitionPlanner.Plan(statement, database, view, new(), ClusterVersions.Minimum, connection: null);
            var edits = new CatalogEdits(view, database.Spec, _nextId, new(HlcTimestamp.Zero, "east", 0), new(1));
            plan.Subcommands.ForEach(step => Assert.Null(edits.Apply(step.Edit)));
            _nextId += plan.Subcommands.Sum(step => step.Edit.IdsIn(database.Spec));
            view = edits.View;
        }

        return view;
    }

    /// <summary>Returns the context of a new request.</summary>
    public EvaluationContext CreateContext() => new() { Session = new SessionFacts(new CatalogSnapshot(View, "shop", SqlRights.All)) };

    /// <summary>Returns the rows of a query, each as one text. The parameters have the type text.</summary>
    public async Task<List<string>> QueryAsync(string sql, bool optimizes = true, params string?[] parameters)
    {
        var (context, catalog) = (CreateContext(), new StoreCatalog(View, "shop", HlcTimestamp.Max, "east", SearchPath.Public));
        context.Parameters = [.. parameters.Select(SqlValue.Text)];
        var query = new PreparedQuery(
            SqlParser.Parse(sql).Single(), catalog, [.. parameters.Select(_ => SqlType.Text)], context, new() { Optimizes = optimizes });
        return (await new MemoryEngine(new()).RunAsync(query)).Rows.ConvertAll(static row => string.Join('|', row));
    }

    private sealed record SessionFacts(ISystemCatalog Catalog) : ISessionFacts
    {
        public string? SettingOf(string name) => null;
    }
}
