using OrleansGeo.Primitives;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Finds the views that INSTEAD OF triggers write. Such a view is like a table with BEFORE triggers that stores no row.</summary>
internal static class TriggeredViews
{
    /// <summary>Returns null for MERGE.</summary>
    public static TriggerEvent? KindOf(WriteSyntax write) => write switch
    {
        InsertSyntax => TriggerEvent.Insert,
        UpdateSyntax => TriggerEvent.Update,
        DeleteSyntax => TriggerEvent.Delete,
        _ => null,
    };

    /// <summary>Returns a view with the types and defaults of its columns; null unless it has such a trigger for a change.</summary>
    public static SqlTable? TryOpen(SqlTable view, TriggerEvent? kind, Scope scope, int offset)
    {
        if (view.View is null || !view.Triggers.Any(one => one.Event == kind && one.IsForRows))
            return null;
        var results = ViewBinder.Within(scope, offset, own => QueryBinder.Bind(ViewBinder.Parse(view, own), own), view.View).Columns;
        return view with { Columns = [.. view.Columns.Zip(results, static (column, result) => WithType(column, result.Type))] };
    }

    private static SqlColumn WithType(SqlColumn column, SqlType type) =>
        column with
        {
            Type = type,
            Default = type.Domain?.Rules.Default is { } value ? new ColumnDefault.Evaluated(() => value.Bound) : null,
        };
}
