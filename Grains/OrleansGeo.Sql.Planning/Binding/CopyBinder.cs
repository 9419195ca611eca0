using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Binds the columns of a COPY. Its data never has computed columns.</summary>
internal static class CopyBinder
{
    /// <summary>Returns the positions of the listed columns, or of all that COPY takes without a list.</summary>
    public static ImmutableArray<int> ColumnsOf(SqlTable table, ImmutableArray<Identifier> listed)
    {
        if (listed.IsEmpty)
            return [.. Enumerable.Range(0, table.Columns.Length).Where(column => IsCopied(table.Columns[column]))];
        var columns = new List<int>();
        foreach (var name in listed)
        {
            var column = WriteTarget.FindColumn(table, name);
            if (table.Columns[column].Default is ColumnDefault.Computed)
                throw new SqlException(
                    SqlStates.InvalidColumnReference, $"COPY cannot use the computed column \"{name.Text}\"", name.Offset);
            if (columns.Contains(column))
                throw new SqlException(SqlStates.DuplicateColumn, $"column \"{name.Text}\" specified more than once", name.Offset);
            columns.Add(column);
        }

        return [.. columns];
    }

    public static SelectSyntax QueryOf(CopyTableSyntax syntax, Scope scope)
    {
        if (TableResolution.FindSystem(syntax.Table, scope.Statement.Catalog) is not null)
            throw SqlException.Unsupported("COPY of a system table without a query", syntax.Table.Offset);
        var table = TableResolution.Find(TableResolution.InSchema(syntax.Table, scope.Statement.Catalog), scope.Statement.Catalog);
        var owner = new Identifier(table.LocalName, IsQuoted: true, syntax.Offset);
        var names = ColumnsOf(table, syntax.Columns).Select(column => new Identifier(table.Columns[column].Name, true, syntax.Offset));

        // The binder keeps the name of a result by its offset, which all these share.
        return new([.. names.Select(name => new SelectItemSyntax(new ColumnSyntax([owner], name, name.Offset), name))], syntax.Offset)
        {
            From = syntax.Table,
        };
    }

    /// <summary>Applies the options that name columns.</summary>
    public static CopyLayout LayoutOf(CopySyntax copy, ImmutableArray<PlanColumn> columns)
    {
        var (quoted, neverNull, nullInQuotes) = (Find(copy.ForceQuote), Find(copy.ForceNotNull), Find(copy.ForceNull));
        return new(copy.Options,
        [
            .. columns.Select(column => new CopyColumn(column.Name, column.Type)
            {
                IsAlwaysQuoted = copy.QuotesAll || quoted.Contains(column),
                IsNeverNull = neverNull.Contains(column),
                IsNullInQuotes = nullInQuotes.Contains(column),
            }),
        ]);

        HashSet<PlanColumn> Find(ImmutableArray<Identifier> names) => [.. names.DistinctBy(name => name.Text).Select(name =>
            columns.FirstOrDefault(column => column.Name == name.Text) ?? throw new SqlException(
                SqlStates.InvalidColumnReference, $"the column \"{name.Text}\" of an option is not referenced by COPY", name.Offset))];
    }

    private static bool IsCopied(SqlColumn column) => column is { IsHidden: false, Default: not ColumnDefault.Computed };
}
