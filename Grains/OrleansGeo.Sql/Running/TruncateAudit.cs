using OrleansGeo.Requests;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Running;

/// <summary>Adds TRUNCATE to the audit log of the called node, which alone knows the caller: one entry for each table.</summary>
internal sealed class TruncateAudit(Func<IRequestLog?> log)
{
    /// <summary>Logs the statements of a part that are a TRUNCATE, with the error that has ended the part, or null.</summary>
    public void Add(RequestState scope, string database, ScriptPart part, GeoError? error, SqlConnection? connection = null)
    {
        foreach (var (operation, target) in NamesOf(scope.SessionView, database, part, connection))
        {
            log()?.Changed(new(operation, target, error?.Code ?? ChangeEntry.Ok, scope.Options.Source));
        }
    }

    /// <summary>Returns the entries of the statements of a part.</summary>
    public static ImmutableArray<AuditName> NamesOf(SystemView view, string database, ScriptPart part, SqlConnection? connection)
    {
        ImmutableArray<AuditName> names = [];
        foreach (var statement in part.Queries)
        {
            var query = statement is ExplainStatement { Analyze: true } explain ? explain.Statement : statement as QueryStatement;
            foreach (var table in query?.Query is TruncateSyntax truncate ? TablesOf(view, database, truncate, connection) : [])
            {
                names = names.Add(new("truncateTable", $"{database}/{table}"));
            }
        }

        return names;
    }

    // Another node may have planned the statement.
    private static string[] TablesOf(SystemView view, string database, TruncateSyntax truncate, SqlConnection? connection)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        var catalog = StoreCatalog.OfNames(view, database, connection);
        List<string> names =
        [
            .. truncate.Tables.Select(table => TableResolution.TryFind(table, catalog)?.Name
                ?? QualifiedNames.Join(table.Schema?.Text ?? catalog.Path.Relations[0], table.Name.Text)).Where(seen.Add),
        ];
        for (var i = 0; i < names.Count && truncate.Cascades; i++)
        {
            if (view.FindTable(new(database, names[i])) is { } table)
            {
                names.AddRange(ForeignKey.To(view, table.Info).Select(static key => key.Child.Spec.Name).Where(seen.Add));
            }
        }

        return [.. names];
    }
}
