using static OrleansGeo.Sql.SqlErrors;

namespace OrleansGeo.Sql.Catalog;

/// <summary>The errors of rows that the store has refused, in the words of PostgreSQL.</summary>
internal static class RowErrors
{
    /// <summary>Converts an error of the store that the statement has caused. Other errors stay as they are.</summary>
    /// <param name="error">The error.</param>
    /// <param name="write">The refused write, if it is known.</param>
    public static GeoError OfRefusal(GeoError error, StepWrite? write = null) =>
        error.Kind == GeoErrorKind.AlreadyExists && write is not null ? Duplicate(error, write)
        : error.Code == OpenTransactionErrors.TooManyCode || TransactionRefusals.IsTooLarge(error)
            ? StatementRestart.AsLargeWrite(
                Make(SqlStates.LimitExceeded, error.Detail) with { Facts = WithState(error).Facts }, isOptional: false)
        : error.Kind is GeoErrorKind.Invalid or GeoErrorKind.Unprocessable or GeoErrorKind.TooLarge && WithState(error) is var stated
            ? Make(stated.Facts![SqlFacts.State], error.Detail) with { Facts = stated.Facts }
        : error;

    public static GeoError NullIn(TableDescriptor table, int position)
    {
        var column = table.Spec.Columns[position].Name;
        var error = Make(
            SqlStates.NotNullViolation,
            $"null value in column \"{column}\" of relation \"{QualifiedNames.LocalOf(table.Spec.Name)}\" violates not-null constraint");
        return With(With(error, SqlFacts.Table, table.Spec.Name), SqlFacts.Column, column);
    }

    /// <summary>Returns the error for a new row whose values in a unique index, or with null in the key, another row has.</summary>
    public static GeoError Duplicate(TableDescriptor table, IndexSpec? index, ImmutableArray<Datum> rowKey, ReadOnlySpan<byte> stored)
    {
        var layout = RowLayout.Of(table);
        var constraint = index?.Name ?? StoreCatalog.KeyNameOf(table);
        var columns = index?.Columns ?? IndexSpec.ElementsOf(table.Spec.PrimaryKey);
        var row = layout.Decode(rowKey.AsSpan(), stored);
        var parts = index is null ? null : layout.IndexOf(index.Name)?.Expressions.Parts;
        var values = columns.Select((element, i) => parts?[i] is { } part ? Show(part.Bound.Type, part.Evaluate(row, new(row.Length)))
            : ShowColumn(layout.PositionOf(IndexSpec.ColumnOf(element))));
        var names = columns.Select(one => IndexTexts.OfComputed(one, table.Spec) ?? one);
        var key = $"({string.Join(", ", names)})=({string.Join(", ", values)})";
        var duplicate = With(
            Make(SqlStates.UniqueViolation, $"duplicate key value violates unique constraint \"{constraint}\": {key}"), SqlFacts.Detail,
            $"Key {key} already exists.");
        return With(With(duplicate, SqlFacts.Table, table.Spec.Name), SqlFacts.Constraint, constraint);

        string ShowColumn(int position) => Show(layout.Types[position].Sql, layout.Types[position].ToSql(row[position], new()));

        static string Show(SqlType type, SqlValue value) => value.IsNull ? "null" : ValueLimits.Excerpt(type.Format(value));
    }

    private static GeoError Duplicate(GeoError error, StepWrite write) => Duplicate(
        write.Row.Table, error.Facts?.GetValueOrDefault("index") is { } name ? RowLayout.Of(write.Row.Table).IndexOf(name)?.Spec : null,
        write.Row.Key, write.Write.Value.Span);
}
