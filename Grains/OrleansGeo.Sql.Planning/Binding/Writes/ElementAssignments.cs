using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Binds <c>SET column[index] = element</c> as a new value for the whole array or jsonb.</summary>
internal static class ElementAssignments
{
    private static readonly ScalarFunction s_replace = new(
        "with_element", [SqlType.AnyArray, SqlType.Integer, SqlType.AnyElement], SqlType.AnyArray,
        FunctionTraits.AcceptsNulls, static _ => Replace);

    public static Expression Bind(ElementAssignmentSyntax syntax, Expression array, Scope scope)
    {
        if (array.Type.Kind == TypeKind.Jsonb)
        {
            var steps = ExpressionBinder.BindAll(syntax.Path, scope);
            var part = ExpressionBinder.BindAs(syntax.Element, scope, SqlType.Jsonb, "an assignment");
            return JsonSubscript.ResolveAssignment(scope.Resolver, array, steps, part);
        }
        if (array.Type.Element is not { } type)
            throw new SqlException(SqlStates.DatatypeMismatch, $"cannot subscript type {array.Type.Name}", syntax.Offset);
        if (syntax.Path.Length > 1)
            throw SqlException.Unsupported("an assignment to a part of an element", syntax.Offset);
        var index = ExpressionBinder.BindAs(syntax.Path[0], scope, SqlType.Integer, "a subscript");
        return new Call(s_replace, [array, index, ExpressionBinder.BindAs(syntax.Element, scope, type, "an assignment")], array.Type);
    }

    // An array grows with nulls. PostgreSQL lets an empty one begin at the index.
    private static SqlValue Replace(Invocation call)
    {
        if (call[1].IsNull)
            throw new SqlException(SqlStates.NullNotAllowed, "array subscript in assignment must not be null");
        var (before, index) = (call[0].IsNull ? [] : call[0].AsArray, call[1].AsInt64);
        if (index < 1 || (before.Length == 0 && index > 1))
            throw SqlException.Unsupported("an array that does not begin at 1");
        var after = new SqlValue[ValueLimits.CheckArrayLength(Math.Max(before.Length, index))];
        before.CopyTo(after, 0);
        after[index - 1] = call[2];
        return SqlValue.Array(after);
    }
}
