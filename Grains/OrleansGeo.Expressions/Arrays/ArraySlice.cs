namespace OrleansGeo.Expressions;

/// <summary>The form <c>array[lower:upper]</c>. Bounds outside the array are moved to its ends.</summary>
internal static class ArraySlice
{
    public static readonly ScalarFunction Function = new(
        "slice", [SqlType.AnyArray, SqlType.Integer, SqlType.Integer], SqlType.AnyArray, FunctionTraits.None, _ => call =>
        {
            var (elements, first) = (call[0].AsArray, call.LowerBoundOf(0));
            var start = (int)Math.Clamp(call[1].AsInt64 - first, 0, elements.Length);
            return SqlValue.Array(elements[start..(int)Math.Clamp(call[2].AsInt64 - first + 1, start, elements.Length)]);
        });

    public static Expression Resolve(Resolver resolver, Expression array, Expression? lower, Expression? upper)
    {
        array = VectorCasts.KeepBounds(array);
        var type = array.Type.WithoutDomain with { IsVector = false };
        if (array.Type.Element is null)
        {
            throw new SqlException(SqlStates.DatatypeMismatch, $"cannot take a slice of type {array.Type.Name}");
        }

        return CollationRules.Apply(new Call(Function, [array, Bound(lower, 0), Bound(upper, int.MaxValue)], type));

        Expression Bound(Expression? given, int omitted) =>
            resolver.Require(given ?? new Constant(SqlValue.Int64(omitted), SqlType.Integer), SqlType.Integer, "a subscript");
    }
}
