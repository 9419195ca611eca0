namespace OrleansGeo.Expressions;

/// <summary>The expressions that build a record, read its fields and test them.</summary>
internal static class RecordForms
{
    // It is stable so that no record becomes a constant: the text of a time in it depends on the session.
    private static readonly ScalarFunction s_row = new(
        "row", [SqlType.Any], SqlType.Record, FunctionTraits.Stable | FunctionTraits.AcceptsNulls | FunctionTraits.Variadic,
        static _ => static call => RecordValue.Create(call.ResultType.Shape!, call.ToArray()));

    private static readonly ScalarFunction s_field = new(
        "field", [SqlType.Record, SqlType.Integer], SqlType.Any, FunctionTraits.None,
        static _ => static call => RecordValue.Of(call[0]).Values[call[1].AsInt64 - 1]);

    private static readonly ScalarFunction s_allNull = new(
        "all_fields_null", [SqlType.Record], SqlType.Boolean, FunctionTraits.AcceptsNulls,
        static _ => static call =>
            SqlValue.Boolean(call[0].IsNull || Array.TrueForAll(RecordValue.Of(call[0]).Values, static value => value.IsNull)));

    private static readonly ScalarFunction s_noNull = new(
        "no_field_null", [SqlType.Record], SqlType.Boolean, FunctionTraits.AcceptsNulls,
        static _ => static call =>
            SqlValue.Boolean(!call[0].IsNull && !Array.Exists(RecordValue.Of(call[0]).Values, static value => value.IsNull)));

    public static ImmutableArray<ScalarFunction> All { get; } = [s_row, s_field, s_allNull, s_noNull];

    /// <summary>Returns a record with one value for each field of the shape.</summary>
    public static Expression Row(RecordShape shape, ImmutableArray<Expression> values) => new Call(s_row, values, shape.ToType());

    /// <summary>True for the whole row of a table, such as <c>NEW</c>. Its children are the visible columns.</summary>
    public static bool IsWholeRow(this Expression node) => node is Call { Type.Shape.Table: not null } call && call.Function == s_row;

    /// <summary>Returns a field, by its index from 0, of a record whose type has a shape.</summary>
    public static Expression Field(Expression record, int index) => Field(record, index, record.Type.Shape!.Fields[index].Type);

    /// <summary>Does the same for any record, given the type of the field.</summary>
    public static Expression Field(Expression record, int index, SqlType type) =>
        new Call(s_field, [record, new Constant(SqlValue.Int64(index + 1), SqlType.Integer)], type);

    /// <summary>Returns IS NULL or IS NOT NULL. A record of which only some fields are null is neither.</summary>
    public static Expression IsNull(Expression record, bool isNegated) =>
        new Call(isNegated ? s_noNull : s_allNull, [record], SqlType.Boolean);
}
