using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Plans the definitions and changes of generated columns, and the changes of their inputs.</summary>
internal static class GeneratedColumnEditor
{
    /// <summary>Gives a column its expression, if it has one. The draft must have the column and its inputs.</summary>
    public static void Define(TableDraft table, ColumnDefinition definition)
    {
        if (definition.Computed is not { } written)
        {
            return;
        }

        var column = table.ColumnOf(definition.Name);
        table.SetColumn(column.With(table.Binder.Store(written, PlaceKind.Generated, table.Spec, column).Stored));
    }

    /// <summary>Adds a generated column. The rewrite computes it for the existing rows, as every write does.</summary>
    public static void Add(TableEditor editor, ColumnSpec column, ColumnDefinition definition)
    {
        editor.AddColumn(column);
        Define(editor.Table, definition);
        editor.Rewrite.IsNeeded = true;
    }

    /// <summary>Makes a generated column an ordinary one, which keeps its values.</summary>
    public static void DropExpression(TableEditor editor, TableAction.DropExpression drop)
    {
        var (column, offset) = (editor.Table.ColumnOf(drop.Column), drop.Column.Offset);
        if (editor.Table.Spec.Locality is TableLocality.RegionalByRow { As: not null } byRow && byRow.Column == column.Name)
        {
            throw SqlException.Unsupported("DROP EXPRESSION of the region column", offset);
        }

        if (column.GeneratedAs is null)
        {
            editor.Plan.Skip(drop.IfExists, new(SqlStates.WrongObjectState, $"column \"{column.Name}\" is not a generated column", offset));
            return;
        }

        editor.Table.SetColumn(Ordinary(column));

        // Such a subcommand replaces the definition from before the statement. So it comes first, and there is only one.
        var (all, spec) = (editor.Plan.Subcommands, editor.Before.Spec);
        if (all is [Subcommand.OnDefinition { Change: { Next: { } earlier } change }, ..] && change.Planned.Id == editor.Before.Id)
        {
            spec = earlier;
            all.RemoveAt(0);
        }

        spec = spec with { Columns = [.. spec.Columns.Select(one => one.Name == column.Name ? Ordinary(one) : one)] };
        all.Insert(0, new Subcommand.OnDefinition(new(editor.Before, spec), "dropExpression") { Offset = offset });
    }

    /// <summary>Returns the columns that must be dropped before one of their inputs.</summary>
    /// <exception cref="SqlException">There is one, and the statement has no CASCADE.</exception>
    public static List<ColumnSpec> DroppedWith(TableEditor editor, string input, bool cascades, int offset)
    {
        var dependents = GeneratedColumns.DependentsOf(editor.Table.Spec, input).ToList();
        if (!cascades && dependents is [var first, ..])
        {
            throw new SqlException(
                SqlStates.DependentObjects, $"cannot drop column \"{input}\" because column \"{first.Name}\" is generated from it", offset);
        }

        editor.Plan.Notices.AddRange(dependents.Select(one => $"drop cascades to column {one.Name} of table {editor.Table.LocalName}"));
        return dependents;
    }

    /// <summary>Refuses a new type for an input, and one for a generated column whose values would differ from PostgreSQL's.</summary>
    public static void CheckTypeChange(TableDraft table, TableAction.SetType set, SqlType to)
    {
        var (column, offset) = (table.ColumnOf(set.Column), set.Column.Offset);
        if (GeneratedColumns.DependentsOf(table.Spec, column.Name).Any())
        {
            throw new SqlException(SqlStates.FeatureNotSupported, "cannot alter type of a column used by a generated column", offset);
        }

        if (column.GeneratedAs is null)
        {
            return;
        }

        SqlException.UnsupportedIf(set.Using is not null, "USING for a generated column", offset);

        // PostgreSQL converts the stored values, and here they are computed again.
        if (GeneratedColumns.Bind(column, table.Spec) is Cast { Type: var from } && !RoundAlike(from, to))
        {
            throw SqlException.Unsupported("a new type that rounds the expression of a generated column in another way", offset);
        }
    }

    private static ColumnSpec Ordinary(ColumnSpec column) => column with { GeneratedAs = null, Tree = null };

    private static bool RoundAlike(SqlType from, SqlType to) => from == to || (from.IsInteger && to.IsInteger)
        || (from.IsString && from.SharesBehaviorWith(to))
        || (from.Kind == TypeKind.Numeric && to.Kind == TypeKind.Numeric && from.Scale == to.Scale);
}
