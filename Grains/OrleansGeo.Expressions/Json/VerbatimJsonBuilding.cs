using System.Text;

namespace OrleansGeo.Expressions;

/// <summary>
/// Builds json from values of other types: <c>to_json</c>, the constructors and the aggregates. The text is the value, so each has the
/// spaces and line breaks that it has in PostgreSQL.
/// </summary>
internal static class VerbatimJsonBuilding
{
    private const string Compact = ",";
    private const string Pretty = ",\n ";

    public static void AddTo(FunctionCatalog catalog)
    {
        const FunctionTraits Stable = FunctionTraits.Stable;
        const FunctionTraits Variadic = Stable | FunctionTraits.Variadic | FunctionTraits.AcceptsNulls;
        var json = SqlType.Json;
        catalog.Add("to_json", [SqlType.AnyElement], json, Convert, Stable);
        foreach (var (name, type) in new[] { ("row_to_json", SqlType.Record), ("array_to_json", SqlType.AnyArray) })
        {
            catalog.Add(name, [type], json, Convert, Stable);
            catalog.Add(name, [type, SqlType.Boolean], json, Convert, Stable);
        }

        catalog.Add("json_build_array", [], json, BuildArray, Stable);
        catalog.Add("json_build_array", [SqlType.Any], json, BuildArray, Variadic);
        catalog.Add("json_build_object", [], json, BuildObject, Stable);
        catalog.Add("json_build_object", [SqlType.Any], json, BuildObject, Variadic);
        catalog.AddAggregate("json_agg", [SqlType.AnyElement], json, call => new Collected(null, call.Arguments[0].Type, call.Times));
        catalog.AddAggregate("json_object_agg", [SqlType.Any, SqlType.Any], json,
            call => new Collected(call.Arguments[0].Type, call.Arguments[1].Type, call.Times));
    }

    /// <summary>Returns the text of <c>to_json</c>, and for NULL that of the null of JSON.</summary>
    public static string ToJson(SqlValue value, SqlType type, EvaluationContext context)
    {
        var writer = new Writer(context);
        writer.Write(value, type);
        return writer.ToValue().AsText;
    }

    private static SqlValue Convert(Invocation call)
    {
        var writer = new Writer(call.Context);
        writer.Write(call[0], call.TypeOf(0), call.Count > 1 && call[1].IsTrue ? Pretty : Compact);
        return writer.ToValue();
    }

    private static SqlValue BuildArray(Invocation call)
    {
        var writer = new Writer(call.Context);
        for (var i = 0; i < call.Count; i++)
        {
            writer.Append(i > 0 ? ", " : "").Write(call[i], call.TypeOf(i));
        }

        return writer.ToValue("[", "]");
    }

    private static SqlValue BuildObject(Invocation call)
    {
        JsonBuilding.RequirePairs(call);
        var writer = new Writer(call.Context);
        for (var i = 0; i < call.Count; i += 2)
        {
            writer.Append(i > 0 ? ", " : "").AppendKey(call[i], call.TypeOf(i)).Write(call[i + 1], call.TypeOf(i + 1));
        }

        return writer.ToValue("{", "}");
    }

    private sealed class Writer(EvaluationContext context)
    {
        private readonly StringBuilder _text = new();

        public int Length => _text.Length;

        public SqlValue ToValue(string before = "", string after = "") => SqlValue.Text(before + _text + after);

        public Writer Append(string text)
        {
            _text.AppendBounded(text);
            return this;
        }

        public Writer AppendKey(SqlValue key, SqlType type) => Append(JsonText.Quote(JsonBuilding.KeyOf(key, type, context))).Append(" : ");

        /// <summary>Writes a value. The separator is that of its outermost level.</summary>
        public void Write(SqlValue value, SqlType type, string separator = Compact)
        {
            if (value.IsNull)
            {
                Append("null");
            }
            else if (type.Element is { } element)
            {
                WriteArray(value.AsArray, element, separator);
            }
            else if (type.Kind == TypeKind.Record)
            {
                WriteRecord(RecordValue.Of(value), separator);
            }
            else
            {
                var text = JsonBuilding.TextOf(value, type, context);
                Append(NeedsQuotes(value, type) ? JsonText.Quote(text) : text);
            }
        }

        private static bool NeedsQuotes(SqlValue value, SqlType type) => type.Kind switch
        {
            TypeKind.Real or TypeKind.Double => !double.IsFinite(value.AsDouble),
            TypeKind.Numeric => !value.AsNumeric.IsFinite,
            _ => !(type.IsInteger || type.IsJson || type.Kind == TypeKind.Boolean),
        };

        private void WriteArray(SqlValue[] elements, SqlType type, string separator)
        {
            Append("[");
            for (var i = 0; i < elements.Length; i++)
            {
                Append(i > 0 ? separator : "").Write(elements[i], type);
            }

            Append("]");
        }

        private void WriteRecord(RecordValue record, string separator)
        {
            Append("{");
            foreach (var (index, (field, value)) in record.Members.Index())
            {
                Append(index > 0 ? separator : "").Append(JsonText.Quote(field.Name)).Append(":").Write(value, field.Type);
            }

            Append("}");
        }
    }

    /// <summary>The elements of an array, or the members of an object if there is a type of keys.</summary>
    private sealed class Collected(SqlType? keyType, SqlType valueType, TimeSettings times) : AggregateState
    {
        private readonly Writer _writer = new(new() { Times = times });

        public override long Bytes => 160 + (2L * _writer.Length);

        public override void Add(ReadOnlySpan<SqlValue> arguments)
        {
            var startsLine = keyType is null && !arguments[0].IsNull && valueType.Kind is TypeKind.Array or TypeKind.Record;
            _writer.Append(_writer.Length == 0 ? "" : startsLine ? ", \n " : ", ");
            if (keyType is not null)
            {
                _writer.AppendKey(arguments[0], keyType);
            }

            _writer.Write(arguments[^1], valueType);
        }

        public override SqlValue Result() =>
            _writer.Length == 0 ? default : keyType is null ? _writer.ToValue("[", "]") : _writer.ToValue("{ ", " }");
    }
}
