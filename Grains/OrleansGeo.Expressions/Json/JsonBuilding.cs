namespace OrleansGeo.Expressions;

/// <summary>Builds JSON from values of other types: <c>to_jsonb</c>, the constructors and the aggregates.</summary>
internal static class JsonBuilding
{
    public static void AddTo(FunctionCatalog catalog)
    {
        const FunctionTraits Variadic = FunctionTraits.Variadic | FunctionTraits.AcceptsNulls;
        var jsonb = SqlType.Jsonb;
        catalog.Add("to_jsonb", [SqlType.AnyElement], jsonb, call => From(call[0], call.TypeOf(0), call.Context).ToValue());
        catalog.Add("jsonb_build_array", [], jsonb, BuildArray);
        catalog.Add("jsonb_build_array", [SqlType.Any], jsonb, BuildArray, Variadic);
        catalog.Add("jsonb_build_object", [], jsonb, BuildObject);
        catalog.Add("jsonb_build_object", [SqlType.Any], jsonb, BuildObject, Variadic);
        catalog.AddAggregate("jsonb_agg", [SqlType.AnyElement], jsonb, call => new Collected(null, call.Arguments[0].Type, call.Times));
        catalog.AddAggregate("jsonb_object_agg", [SqlType.Any, SqlType.Any], jsonb,
            call => new Collected(call.Arguments[0].Type, call.Arguments[1].Type, call.Times));
    }

    private static Jsonb From(SqlValue value, SqlType type, EvaluationContext context) => value.IsNull ? Jsonb.Null : type.Kind switch
    {
        TypeKind.Jsonb => Jsonb.Of(value),
        TypeKind.Json => JsonParser.Parse(value.AsText),
        TypeKind.Boolean => value.IsTrue ? Jsonb.True : Jsonb.False,
        TypeKind.Array => FromArray(value.AsArray, type.Element!, context),
        TypeKind.Record => Jsonb.OfMembers(
            RecordValue.Of(value).Members.Select(one => (one.Field.Name, From(one.Value, one.Field.Type, context)))),
        _ when type.IsInteger => Jsonb.OfNumber(new(value.AsInt64, 0)),
        _ when type.IsFloat && double.IsFinite(value.AsDouble) => Jsonb.OfNumber(Numeric.Parse(type.Format(value))),
        TypeKind.Numeric when value.AsNumeric.IsFinite => Jsonb.OfNumber(value.AsNumeric),
        _ => Jsonb.OfText(TextOf(value, type, context)),
    };

    private static Jsonb FromArray(SqlValue[] elements, SqlType type, EvaluationContext context)
    {
        var bytes = 0L;
        return Jsonb.OfElements(Array.ConvertAll(elements, element =>
        {
            var converted = From(element, type, context);
            bytes = Jsonb.CheckBytes(bytes + converted.Bytes);
            return converted;
        }));
    }

    public static string TextOf(SqlValue value, SqlType type, EvaluationContext context) =>
        type.Kind == TypeKind.Boolean ? value.IsTrue ? "true" : "false" : TimeText.ForJson(value, type, context);

    public static string KeyOf(SqlValue value, SqlType type, EvaluationContext context)
    {
        SqlException.ThrowIf(value.IsNull, SqlStates.InvalidParameterValue, "the key of a JSON object must not be null");
        if (type.Kind is TypeKind.Array or TypeKind.Record || type.IsJson)
        {
            throw new SqlException(SqlStates.InvalidParameterValue, "the key of a JSON object must not be an array, a row or JSON");
        }

        return TextOf(value, type, context);
    }

    /// <summary>Fails unless the arguments can be pairs of a key and a value.</summary>
    public static void RequirePairs(Invocation call) =>
        SqlException.ThrowIf(call.Count % 2 != 0, SqlStates.InvalidParameterValue, "argument list must have even number of elements");

    private static SqlValue BuildArray(Invocation call) =>
        Jsonb.OfElements(Enumerable.Range(0, call.Count).Select(i => From(call[i], call.TypeOf(i), call.Context))).ToValue();

    private static SqlValue BuildObject(Invocation call)
    {
        RequirePairs(call);
        return Jsonb.OfMembers(Enumerable.Range(0, call.Count / 2).Select(pair => 2 * pair)
            .Select(i => (KeyOf(call[i], call.TypeOf(i), call.Context), From(call[i + 1], call.TypeOf(i + 1), call.Context))))
            .ToValue();
    }

    /// <summary>The elements of an array, or the members of an object if there is a type of keys.</summary>
    private sealed class Collected(SqlType? keyType, SqlType valueType, TimeSettings times) : AggregateState
    {
        private readonly EvaluationContext _context = new() { Times = times };
        private readonly List<(string Key, Jsonb Value)> _items = [];
        private long _bytes;

        public override long Bytes => base.Bytes + _bytes;

        public override void Add(ReadOnlySpan<SqlValue> arguments)
        {
            var (key, value) = (keyType is null ? "" : KeyOf(arguments[0], keyType, _context), From(arguments[^1], valueType, _context));
            _bytes += Jsonb.BytesOfText(key) + value.Bytes;
            _items.Add((key, value));
        }

        public override SqlValue Result() => _items.Count == 0 ? default
            : (keyType is null ? Jsonb.OfElements(_items.Select(item => item.Value)) : Jsonb.OfMembers(_items)).ToValue();
    }
}
