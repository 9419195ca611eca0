namespace OrleansGeo.Sql.Procedures;

/// <summary>Converts values as PL/pgSQL assigns them: by a cast for assignments if there is one, and otherwise by their text.</summary>
internal static class Assignments
{
    public static SqlValue Convert(TypedValue given, SqlType to, EvaluationContext context)
    {
        var (from, value) = given;
        if (value.IsNull || (from == to && !to.HasRecords))
        {
            to.Domain?.Check(value);
            return value;
        }

        if (to.Kind == TypeKind.Record)
        {
            if (from.Kind != TypeKind.Record)
            {
                throw new SqlException(SqlStates.DatatypeMismatch, $"a value of the type {from.Name} is not a row");
            }

            return ConvertRow(RecordValue.Of(value), to.Shape, context) ?? value;
        }

        // No array is read from a string with bounds.
        if (from.Element is { } element && (to.HasRecords || (to.Element is not null && value.LowerBound == 0)))
        {
            var items = Array.ConvertAll(value.AsArray, item => Convert(new(element, item), to.Element!, context));
            return to.Fit(SqlValue.Array(items, value.LowerBound), truncates: false);
        }

        return Conversions.Exists(from, to, CastContext.Assignment)
            ? Conversions.Create(from, to, truncates: false)?.Invoke(value, context) ?? value
            : context.ParseBounded(to, from.Format(value, context));
    }

    /// <summary>Returns a value of a row by its position; null if the row is shorter.</summary>
    public static TypedValue At(RecordShape shape, SqlValue[] row, int position) =>
        position < row.Length ? new(shape.Fields[position].Type, row[position]) : new(SqlType.Text, SqlValue.Null);

    public static TypedValue RowOf(RecordShape shape, SqlValue[] row) => new(SqlType.Record, RecordValue.Create(shape, row));

    /// <summary>Returns an array with another element. It grows as far as the subscript.</summary>
    public static TypedValue WithElement(TypedValue array, TypedValue subscript, TypedValue element, EvaluationContext context)
    {
        var type = array.Type.Element ?? throw (array.Type.IsJson ? SqlException.Unsupported("an assignment to a part of a document")
            : new SqlException(SqlStates.DatatypeMismatch, $"a variable of the type {array.Type.Name} has no elements"));
        if (subscript.Value.IsNull)
        {
            throw new SqlException(SqlStates.NullNotAllowed, "the subscript in an assignment must not be null");
        }

        var position = Convert(subscript, SqlType.Integer, context).AsInt64 + 1 - array.Value.LowerBound;
        var before = array.Value.IsNull ? [] : array.Value.AsArray;
        if (position < 1 || (before.Length == 0 && position > 1))
        {
            throw SqlException.Unsupported("an array that does not begin at 1");
        }

        var items = new SqlValue[ValueLimits.CheckArrayLength(Math.Max(before.Length, position))];
        before.CopyTo(items, 0);
        items[position - 1] = Convert(element, type, context);
        return array with { Value = SqlValue.Array(items, array.Value.LowerBound) };
    }

    // Returns null if the row can stay as it is.
    private static SqlValue? ConvertRow(RecordValue row, RecordShape? to, EvaluationContext context) => to is null || to.Equals(row.Shape)
        ? null
        : RecordValue.Create(to, [.. to.Fields.Select((field, i) => Convert(At(row.Shape, row.Values, i), field.Type, context))]);
}
