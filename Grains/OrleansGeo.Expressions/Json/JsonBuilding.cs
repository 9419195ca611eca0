namespace OrleansGeo.Expressions;

/// <summary>Builds JSON from values of other types: <c>to_jsonb</c>, the constructors and the aggregates.</summary>
internal static class JsonBuilding
{
    public static void AddTo(FunctionCatalog catalog)
    {
        const FunctionTraits Variadic = FunctionTraits.Variadic | FunctionTraits.AcceptsNulls;
        var jsonb = SqlType.Jsonb;
        catalog.Add("to_jsonb", [SqlType.AnyElement], jsonb, call => From(call[0], call.TypeOf(0)).ToValue());
        catalog.Add("jsonb_build_array", [], jsonb, BuildArray);
        catalog.Add("jsonb_build_array", [SqlType.Any], jsonb, BuildArray, Variadic);
        catalog.Add("jsonb_build_object", [], jsonb, BuildObject);
        catalog.Add("jsonb_build_object", [SqlType.Any], jsonb, BuildObject, Variadic);
        catalog.AddAggregate("jsonb_agg", [SqlType.AnyElement], jsonb, call => new Collected(null, call.Arguments[0].Type));
        catalog.AddAggregate("jsonb_object_agg", [SqlType.Any, SqlType.Any], jsonb,
            call => new Collected(call.Arguments[0].Type, call.Arguments[1].Type));
    }

    private static Jsonb From(SqlValue value, SqlType type) => value.IsNull ? Jsonb.Null : type.Kind switch
    {
        TypeKind.Jsonb => Jsonb.Of(value),
        TypeKind.Json => JsonParser.Parse(value.AsText),
        TypeKind.Boolean => value.IsTrue ? Jsonb.True : Jsonb.False,
        TypeKind.Array => FromArray(value.AsArray, type.Element!),
        TypeKind.Record => Jsonb.OfMembers(RecordValue.Of(value).Members.Select(one => (one.Field.Name, From(one.Value, one.Field.Type)))),
        _ when type.IsInteger => Jsonb.OfNumber(new(value.AsInt64, 0)),
        _ when type.IsFloat && double.IsFinite(value.AsDouble) => Jsonb.OfNumber(Numeric.Parse(type.Format(value))),
        TypeKind.Numeric when value.AsNumeric.IsFinite => Jsonb.OfNumber(value.AsNumeric),
        _ => Jsonb.OfText(TextOf(value, type)),
    };

    private static Jsonb FromArray(SqlValue[] elements, SqlType type)
    {
        var bytes = 0L;
        return Jsonb.OfElements(Array.ConvertAll(elements, element =>
        {
            var converted = From(element, type);
            bytes = Jsonb.CheckBytes(bytes + converted.Bytes);
            return converted;
        }));
    }

    public static string TextOf(SqlValue value, SqlType type) => type.Kind switch
    {
        TypeKind.Boolean => value.IsTrue ? "true" : "false",
        TypeKind.Timestamp => TimeText.Timestamp(value.AsInt64, 'T'),
        TypeKind.TimestampTz => TimeText.Timestamp(value.AsInt64, 'T', "+00:00"),
        _ => type.Format(value),
    };

    public static string KeyOf(SqlValue value, SqlType type) =>
        value.IsNull ? throw new SqlException(SqlStates.InvalidParameterValue, "the key of a JSON object must not be null")
        : type.Kind is TypeKind.Array or TypeKind.Record || type.IsJson
            ? throw new SqlException(SqlStates.InvalidParameterValue, "the key of a JSON object must not be an array, a row or JSON")
            : TextOf(value, type);

    private static SqlValue BuildArray(Invocation call) =>
        Jsonb.OfElements(Enumerable.Range(0, call.Count).Select(i => From(call[i], call.TypeOf(i)))).ToValue();

    private static SqlValue BuildObject(Invocation call) => call.Count % 2 != 0
        ? throw new SqlException(SqlStates.InvalidParameterValue, "argument list must have even number of elements")
        : Jsonb.OfMembers(Enumerable.Range(0, call.Count / 2).Select(pair => 2 * pair)
            .Select(i => (KeyOf(call[i], call.TypeOf(i)), From(call[i + 1], call.TypeOf(i + 1))))).ToValue();

    /// <summary>The elements of an array, or the members of an object if there is a type of keys.</summary>
    private sealed class Collected(SqlType? keyType, SqlType valueType) : AggregateState
    {
        private readonly List<(string Key, Jsonb Value)> _items = [];
        private long _bytes;

        public override long Bytes => base.Bytes + _bytes;

        public override void Add(ReadOnlySpan<SqlValue> arguments)
        {
            var (key, value) = (keyType is null ? "" : KeyOf(arguments[0], keyType), From(arguments[^1], valueType));
            _bytes += Jsonb.BytesOfText(key) + value.Bytes;
            _items.Add((key, value));
        }

        public override SqlValue Result() => _items.Count == 0 ? default
            : (keyType is null ? Jsonb.OfElements(_items.Select(item => item.Value)) : Jsonb.OfMembers(_items)).ToValue();
    }
}
