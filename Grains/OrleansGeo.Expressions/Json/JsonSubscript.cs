namespace OrleansGeo.Expressions;

/// <summary>The form <c>json[step]</c>. A step is one of a path, so the number 0 also finds the key "0".</summary>
internal static class JsonSubscript
{
    public static Expression Resolve(Resolver resolver, Expression json, Expression step) =>
        step.Type.IsString || step.Type.Kind is TypeKind.Unknown or TypeKind.SmallInt or TypeKind.Integer
            ? resolver.Function("jsonb_extract_path", json, resolver.Cast(step, SqlType.Text, CastContext.Assignment))
            : throw new SqlException(SqlStates.DatatypeMismatch, $"a subscript of jsonb must be integer or text, not {step.Type.Name}");
}
