using System.Text;

namespace OrleansGeo.Sql.Running;

/// <summary>Converts the values of a result to those that all interfaces know from rows. See <see cref="SqlResult"/>.</summary>
internal static class ResultValues
{
    /// <summary>Returns the conversion for the values of a type that are not null.</summary>
    public static Func<SqlValue, Datum> ConverterOf(SqlType type, EvaluationContext context)
    {
        // The numbers of jsonb have no minus zero.
        if (type.Element is { IsFloat: true } or { Kind: TypeKind.Money })
        {
            return value => StoredType.Declared(type).Store(value);
        }

        if (type is { Kind: TypeKind.Array, IsVector: false })
        {
            Expression array = type.HasRecords ? new Cast(new ColumnRef(0, type), SqlType.Text.ToArray()) : new ColumnRef(0, type);
            var toJson = ExpressionCompiler.Compile(new Resolver(context).Function("to_jsonb", array), static _ => 0);
            return value => JsonOf(toJson([value], context)) ?? Datum.FromString(type.Format(value, context));
        }

        if (type.Kind == TypeKind.Jsonb)
        {
            return value => JsonOf(value) ?? Datum.FromString(type.Format(value, context));
        }

        if (type.Kind == TypeKind.Json)
        {
            return value => IsTooDeep(value.AsText) ? Datum.FromString(value.AsText) : Datum.FromJson(value.AsText);
        }

        // A result keeps the padding of a char(n).
        var stored = type.Kind is TypeKind.Oid or TypeKind.Xid ? StoredType.Of(DatumType.Int64)
            : type.IsString || type.Kind is TypeKind.Unknown or >= TypeKind.RegType ? null : StoredType.Declared(type.WithoutModifiers);
        return value =>
            stored?.TryStore(value) is { } datum && IsReadByAllClients(datum) ? datum : Datum.FromString(type.Format(value, context));
    }

    // Other numbers are returned as text, which a string property can take.
    private static bool IsReadByAllClients(Datum value) => value is { IsLongDecimal: false, IsNonFiniteNumber: false, ExtraZeros: 0 };

    // PostgreSQL's text without its spaces; null if it is too deep for clients.
    private static Datum? JsonOf(SqlValue value)
    {
        var json = new StringBuilder();
        foreach (var (next, isQuoted) in Scan(SqlType.Jsonb.Format(value)))
        {
            json.Append(next, isQuoted || next != ' ' ? 1 : 0);
        }

        return json.ToString() is var text && DatumText.IsWellFormed(text) && !IsTooDeep(text) ? Datum.FromJson(text) : null;
    }

    private static bool IsTooDeep(string json)
    {
        var depth = 0;
        foreach (var (next, isQuoted) in Scan(json))
        {
            depth += isQuoted ? 0 : next switch { '[' or '{' => 1, ']' or '}' => -1, _ => 0 };
            if (depth > DatumJson.DepthMax)
            {
                return true;
            }
        }

        return false;
    }

    private static IEnumerable<(char Next, bool IsQuoted)> Scan(string json)
    {
        var (isQuoted, isEscaped) = (false, false);
        foreach (var next in json)
        {
            yield return (next, isQuoted);
            (isQuoted, isEscaped) = (isQuoted ^ (next == '"' && !isEscaped), next == '\\' && !isEscaped);
        }
    }
}
