namespace OrleansGeo.Sql;

/// <summary>Converts the values of a result to those that all interfaces know from rows. See <see cref="SqlResult"/>.</summary>
internal static class ResultValues
{
    /// <summary>Returns the conversion for the values of a type that are not null.</summary>
    public static Func<SqlValue, Datum> ConverterOf(SqlType type, EvaluationContext context)
    {
        if (type.Kind == TypeKind.Array)
        {
            var toJson = ExpressionCompiler.Compile(new Resolver(context).Function("to_jsonb", new ColumnRef(0, type)), static _ => 0);
            return value => StoredJson.Of(SqlType.Jsonb.Format(toJson([value], context))) ?? Datum.FromString(type.Format(value));
        }

        // A result keeps the padding of a char(n).
        var stored = type.IsString || type.Kind is TypeKind.Unknown or TypeKind.RegType ? null : StoredType.Declared(type);
        return value => stored?.TryStore(value) ?? Datum.FromString(type.Format(value));
    }
}
