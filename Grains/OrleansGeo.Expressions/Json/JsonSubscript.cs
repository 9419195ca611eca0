namespace OrleansGeo.Expressions;

/// <summary>The form <c>json[step]</c>. A step is one of a path, so the number 0 also finds the key "0".</summary>
internal static class JsonSubscript
{
    private static readonly ScalarFunction s_assign = new(
        "with_part", [SqlType.Jsonb, SqlType.Text.ToArray(), SqlType.Jsonb], SqlType.Jsonb,
        FunctionTraits.AcceptsNulls, static _ => Assign);

    public static Expression Resolve(Resolver resolver, Expression json, Expression step) =>
        resolver.Function("jsonb_extract_path", json, TextOf(resolver, step));

    /// <summary>Returns the whole value after <c>json[step]… = part</c>. Unlike jsonb_set, it creates all missing steps.</summary>
    public static Expression ResolveAssignment(Resolver resolver, Expression json, ImmutableArray<Expression> steps, Expression part)
    {
        Jsonb.CheckDepth(steps.Length);
        var empty = steps[0].Type.IsInteger ? Jsonb.OfElements([]) : Jsonb.OfMembers([]);
        var root = resolver.Coalesce([json, new Constant(empty.ToValue(), SqlType.Jsonb)]);
        return new Call(s_assign, [root, resolver.Array([.. steps.Select(step => TextOf(resolver, step))]), part], SqlType.Jsonb);
    }

    private static Expression TextOf(Resolver resolver, Expression step)
    {
        if (!step.Type.IsString && step.Type.Kind is not (TypeKind.Unknown or TypeKind.SmallInt or TypeKind.Integer))
        {
            throw new SqlException(SqlStates.DatatypeMismatch, $"a subscript of jsonb must be integer or text, not {step.Type.Name}");
        }

        return resolver.Cast(step, SqlType.Text, CastContext.Assignment);
    }

    private static SqlValue Assign(Invocation call)
    {
        if (Array.Exists(call[1].AsArray, static step => step.IsNull))
        {
            throw new SqlException(SqlStates.NullNotAllowed, "jsonb subscript in assignment must not be null");
        }

        return WithPart(Jsonb.Of(call[0]), call[1].AsArray, call[2].IsNull ? Jsonb.Null : Jsonb.Of(call[2])).ToValue();
    }

    private static Jsonb WithPart(Jsonb? node, ReadOnlySpan<SqlValue> path, Jsonb part)
    {
        if (path.IsEmpty)
        {
            return part;
        }

        var step = path[0].AsText;
        var number = JsonEdits.IndexOf(step);
        if (node is null)
        {
            (node, number) = (number is null ? Jsonb.OfMembers([]) : Jsonb.OfElements([]), Math.Max(number ?? 0, 0));
        }

        if (node.Kind != JsonKind.Array)
        {
            SqlException.ThrowIf(node.IsScalar, SqlStates.InvalidParameterValue, "cannot assign to a part of a JSON scalar");
            return Jsonb.OfMembers(node.Members.Append((step, WithPart(node.Member(step), path[1..], part))));
        }

        var index = number ?? throw new SqlException(SqlStates.InvalidTextRepresentation, "a subscript of a JSON array must be an integer");
        if (index < -node.Items.Length)
        {
            throw new SqlException(SqlStates.InvalidParameterValue, $"the subscript {index} is before the start of the JSON array");
        }

        Jsonb.CheckBytes(index * Jsonb.NodeBytes);
        var item = WithPart(node.Element(index), path[1..], part);
        return index < node.Items.Length ? node.WithItem(index < 0 ? index + node.Items.Length : index, item)
            : Jsonb.OfElements([.. node.Items, .. Enumerable.Repeat(Jsonb.Null, index - node.Items.Length), item]);
    }
}
