using OrleansGeo.Expressions;
using OrleansGeo.Requests;

namespace OrleansGeo.Schema;

/// <summary>Changes the declared type of a column. No value is converted, so each must be the same in both types. Pure.</summary>
internal static class TypeChanges
{
    private const string Field = "sqlType";

    /// <summary>Returns the request that gives a column of a table the type that it has here.</summary>
    public static SetSqlType RequestFor(TableRef table, ColumnSpec column) =>
        new(table, column.Name, column.SqlType!) { DefinedType = column.DefinedType };

    /// <summary>Returns null if a column can get a declared type, provided that its values fit.</summary>
    /// <param name="table">The table.</param>
    /// <param name="position">The position of the column.</param>
    /// <param name="declared">The column with that type.</param>
    /// <param name="changed">The next version of the table, with that type.</param>
    public static GeoError? TryApply(TableDescriptor table, int position, ColumnSpec declared, out TableDescriptor changed)
    {
        changed = IndexSteps.Newer(table);
        var (column, from) = (table.Spec.Columns[position], RowLayout.Of(table).Types[position]);
        if ((ColumnDefinitions.TryReadType(declared, out var to) ?? GeneratedColumnRules.CheckTypeChange(table.Spec, column)
            ?? CheckConversion(table, column, from, to)) is { } refused)
        {
            return refused;
        }

        changed = to.Storage == from.Storage ? changed : ColumnChanges.Widen(changed, position, to.Storage);
        var typed = changed.Spec.Columns[position].WithType(to.WithDomain);
        var next = changed with { Spec = changed.Spec with { Columns = changed.Spec.Columns.SetItem(position, typed) } };
        if (TryFollow(table.Spec, position, ref next) is { } unfit)
        {
            return unfit;
        }

        if (ColumnDefinitions.Check(next.Spec.Columns[position], out var normal) is { } invalid)
        {
            return invalid;
        }

        if (to.Form == ValueForm.Verbatim && normal is { Default: { IsNull: false } constant, Tree: null })
        {
            // New rows get the text that the former type has shown.
            normal = normal with { Default = from.Convert(to, constant, new()) };
        }

        changed = ColumnChanges.WithColumn(changed, position, normal);
        changed = changed with
        {
            Spec = next.Spec with { Columns = next.Spec.Columns.SetItem(position, normal) },
            PendingChecks = next.PendingChecks,
        };
        return ConstraintRules.Check(changed);
    }

    /// <summary>True if the rows must be tested before a change: a value may not fit, or a check may get another meaning.</summary>
    public static bool NeedsValidation(TableDescriptor table, TableDescriptor changed, int position)
    {
        var (from, to) = (RowLayout.Of(table).Types[position], RowLayout.Of(changed).Types[position]);
        return !to.Holds(from) || RevealsForms(from, to)
            || ((!to.Sql.SharesBehaviorWith(from.Sql) || to.Sql.Collation != from.Sql.Collation)
                && ConstraintRules.FindUse(table, table.Spec.Columns[position].Name) is not null);
    }

    /// <summary>
    /// True if the new type shows values as they are stored, and the present one does not. A number may be stored with the scale of an even
    /// earlier type, which would then come back.
    /// </summary>
    public static bool RevealsForms(StoredType from, StoredType to) =>
        (from.Sql.Element ?? from.Sql) is { Kind: TypeKind.Numeric, Scale: not null } or { Kind: TypeKind.Money }
        && (to.Sql.Element ?? to.Sql) is { Kind: TypeKind.Numeric, Scale: null };

    // Gives the expressions of a table the new type of a column, and computes its constant default again.
    private static GeoError? TryFollow(TableSpec before, int position, ref TableDescriptor table)
    {
        try
        {
            table = TableExpressions.Follow(before, table, TableExpressions.WithTypesOf(table.Spec));
            if (table.Spec.Columns[position] is { Default: not null, Tree: not null } column)
            {
                var value = RowDefaults.Evaluate(RowDefaults.Bind(column), RowLayout.TypeOf(column), ColumnDefinitions.ExampleInputs);
                var columns = table.Spec.Columns.SetItem(position, column with { Default = value });
                table = table with { Spec = table.Spec with { Columns = columns } };
            }

            return null;
        }
        catch (SqlException error)
        {
            return DefinitionErrors.Of(error.State, "bad-check", $"an expression does not fit the new type: {error.Message}", Field);
        }
    }

    private static GeoError? CheckConversion(TableDescriptor table, ColumnSpec column, StoredType from, StoredType to) =>
        !Conversions.Exists(from.Sql, to.Sql, CastContext.Assignment) ? DefinitionErrors.Of(
            SqlStates.DatatypeMismatch, "not-wider", $"the column {column.Name} cannot be cast automatically to the type {to.Sql}", Field)
        : (to.Sql, to.IsDeclared) != (from.Sql, from.IsDeclared)
            && table.Spec.Indexes.FirstOrDefault(one => one.Inputs.Contains(column.Name)) is { } index
            ? DefinitionErrors.Unsupported(
                "column-in-use", $"an expression of the index {index.Name} uses {column.Name}; use ALTER TABLE of SQL", Field)
        : to.Sql != from.Sql && RowLayout.Of(table).Constraints.Calling?.Tests(table.IndexOf(column.Name)) == true
            ? DefinitionErrors.Unsupported("column-in-use", $"a check of {column.Name} calls a function; use ALTER TABLE of SQL", Field)
        : to.Storage == from.Storage ? CollationLimits.CheckChange(table.Spec, column.Name, from.Sql, to.Sql)
        : DatumWidening.Widens(from.Storage, to.Storage) ? ColumnRules.CheckStorageChange(table, column.Name)
        : DefinitionErrors.Unsupported(
            "not-wider",
            $"a change of {column.Name} from {from.Sql} to {to.Sql} would rewrite its values, which is not supported: "
            + "add a column and copy to it",
            Field);
}
