using System.Globalization;
using System.Text.Json;

namespace OrleansGeo.Sql;

/// <summary>Converts the values of a result to those that all interfaces know from rows. See <see cref="SqlResult"/>.</summary>
internal static class ResultValues
{
    private static readonly JsonDocumentOptions s_json = new() { MaxDepth = DatumJson.DepthMax };

    /// <summary>Returns the conversion for the values of a type that are not null.</summary>
    public static Func<SqlValue, Datum> ConverterOf(SqlType type, EvaluationContext context)
    {
        if (type.Kind == TypeKind.Array)
        {
            var toJson = ExpressionCompiler.Compile(new Resolver(context).Function("to_jsonb", new ColumnRef(0, type)), static _ => 0);
            return value => JsonOf(toJson([value], context)) ?? Datum.FromString(type.Format(value));
        }

        Func<SqlValue, Datum?> convert = type.Kind switch
        {
            TypeKind.Jsonb => JsonOf,

            // The shortest digits of a real are not those of the same number as a double.
            TypeKind.Real => value => double.IsFinite(value.AsDouble)
                ? Datum.FromFloat64(double.Parse(type.Format(value), CultureInfo.InvariantCulture))
                : null,
            _ when StoredTypeOf(type) is { } stored => value => StoredValues.ToStored(value, stored),
            _ => static _ => null,
        };
        return value => convert(value) ?? Datum.FromString(type.Format(value));
    }

    private static DatumType? StoredTypeOf(SqlType type) => type.IsInteger ? DatumType.Int64
        : ColumnType.All.FirstOrDefault(column =>
            column.Type != DatumType.String && StoredValues.TypeOf(column.Type).Kind == type.Kind)?.Type;

    private static Datum? JsonOf(SqlValue value)
    {
        try
        {
            return DatumJson.TryCanonicalise(JsonElement.Parse(SqlType.Jsonb.Format(value), s_json), out var text, out _)
                ? Datum.FromJson(text)
                : null;
        }
        catch (JsonException)
        {
            // It is nested too deeply.
            return null;
        }
    }
}
