using OrleansGeo.Requests;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>Plans ALTER COLUMN … TYPE. Stored values stay as they are, so the store tests whether they fit a narrower type.</summary>
internal static class TypePlanner
{
    public static void Add(TableSteps steps, TableAction.SetType set)
    {
        var column = steps.Table.ColumnOf(set.Column);
        var (from, to, offset) = (RowLayout.TypeOf(column), ColumnSpecs.TypeOf(set.Type, set.Collation), set.Type.Offset);
        if (column.Sequence is { Kind: not SequenceKind.Serial })
        {
            ColumnSpecs.RequireIdentityType(to.Sql, offset);
        }

        if (set.Using is { } conversion && !IsPlain(conversion, column, to.Sql))
        {
            throw SqlException.Unsupported("USING with more than the column, which would rewrite rows,", conversion.Offset);
        }

        if (set.Using is not CastSyntax && !Conversions.Exists(from.Sql, to.Sql, CastContext.Assignment))
        {
            throw new SqlException(
                SqlStates.DatatypeMismatch, $"column \"{column.Name}\" cannot be cast automatically to type {to.Sql.Name}", offset);
        }

        if (from.Storage != to.Storage && !DatumWidening.Widens(from.Storage, to.Storage))
        {
            throw SqlException.Unsupported($"a change from {from.Sql.Name} to {to.Sql.Name}, which would rewrite rows,", offset);
        }

        if (from.Storage != to.Storage && StoredUseOf(column, steps) is { } use)
        {
            throw SqlException.Unsupported($"a change from {from.Sql.Name} to {to.Sql.Name} of a column {use}", offset);
        }

        steps.FreeColumn(column.Name);
        var call = new SetSqlType(steps.Table.Name, column.Name, to.Sql.ToString());
        steps.Plan.Add(steps.StepOf(call, now => now.Spec.Columns.Any(one => one.Name == column.Name && one.SqlType == call.SqlType)));
        if (from.Storage != to.Storage)
        {
            steps.Alter(new TableAlteration.DropFormerType(column.Name));
        }

        if (from.Sql.Kind == TypeKind.Char && to.Sql.Kind != TypeKind.Char)
        {
            ForeignKeySteps.ValidateReferrers(steps, column.Name);
        }

        steps.Table.SetColumn(column with
        {
            Type = to.Storage,
            SqlType = call.SqlType,
            Default = column.Default is { } value ? DatumWidening.To(to.Storage, value) : null,
        });
    }

    // The store refuses these too, but only after the earlier steps of the statement.
    private static string? StoredUseOf(ColumnSpec column, TableSteps steps) =>
        steps.Table.Spec.PrimaryKey.Contains(column.Name) ? "in the stored key"
        : steps.IsIndexed(column.Name) ? "in an index"
        : steps.Table.Spec.ForeignKeys.Any(key => key.Columns.Contains(column.Name)) ? "in a foreign key"
        : column.Sequence is not null ? "with a sequence"
        : steps.Table.ComputesRegionFrom(column.Name) ? "from which the region is computed"
        : null;

    private static bool IsPlain(ExpressionSyntax conversion, ColumnSpec column, SqlType type) =>
        (conversion is CastSyntax cast && SchemaExpressions.TypeOf(cast.Type).WithoutModifiers == type.WithoutModifiers
            && (cast.Type.Modifiers.IsEmpty || SchemaExpressions.TypeOf(cast.Type) == type) ? cast.Operand : conversion)
        is ColumnSyntax { Qualifier.IsEmpty: true } named && named.Name.Text == column.Name;
}
