using System.Text;

namespace OrleansGeo.Sql;

/// <summary>Converts the values of a result to those that all interfaces know from rows. See <see cref="SqlResult"/>.</summary>
internal static class ResultValues
{
    /// <summary>Returns the conversion for the values of a type that are not null.</summary>
    public static Func<SqlValue, Datum> ConverterOf(SqlType type, EvaluationContext context)
    {
        if (type is { Kind: TypeKind.Array, IsVector: false })
        {
            var toJson = ExpressionCompiler.Compile(new Resolver(context).Function("to_jsonb", new ColumnRef(0, type)), static _ => 0);
            return value => JsonOf(toJson([value], context)) ?? Datum.FromString(type.Format(value, context));
        }

        if (type.Kind == TypeKind.Jsonb)
        {
            return value => JsonOf(value) ?? Datum.FromString(type.Format(value, context));
        }

        // A result keeps the padding of a char(n).
        var stored = type.Kind is TypeKind.Oid or TypeKind.Xid ? StoredType.Of(DatumType.Int64)
            : type.IsString || type.Kind is TypeKind.Unknown or >= TypeKind.RegType ? null : StoredType.Declared(type);
        return value =>
            stored?.TryStore(value) is { } datum && HasAllDigits(datum, value) ? datum : Datum.FromString(type.Format(value, context));
    }

    // A decimal drops the trailing zeros for which it has no room. A long one is returned as text, which a string property can take.
    private static bool HasAllDigits(Datum datum, SqlValue value) => datum.Type != DatumType.Decimal || Numeric.ScaleIfSmall(value) >= 0
        || (!datum.IsLongDecimal && datum.AsDecimal().Scale == value.AsNumeric.Scale);

    // PostgreSQL's text without its spaces; null if it is too deep for clients. The stored form would drop the last zero of 1.50.
    private static Datum? JsonOf(SqlValue value)
    {
        var (json, isQuoted, isEscaped, depth) = (new StringBuilder(), false, false, 0);
        foreach (var next in SqlType.Jsonb.Format(value))
        {
            depth += isQuoted ? 0 : next switch { '[' or '{' => 1, ']' or '}' => -1, _ => 0 };
            if (depth > DatumJson.DepthMax)
            {
                return null;
            }

            json.Append(next, isQuoted || next != ' ' ? 1 : 0);
            (isQuoted, isEscaped) = (isQuoted ^ (next == '"' && !isEscaped), next == '\\' && !isEscaped);
        }

        return json.ToString() is var text && DatumText.IsWellFormed(text) ? Datum.FromJson(text) : null;
    }
}
