using System.Text;
using System.Text.Json;

namespace OrleansGeo.Expressions;

/// <summary>Inserts into JSON, builds objects from arrays of texts, and prints JSON with indents or without nulls.</summary>
internal static class JsonReshaping
{
    public static void AddTo(FunctionCatalog catalog)
    {
        var (jsonb, texts) = (SqlType.Jsonb, SqlType.Text.ToArray());
        ImmutableArray<SqlType> edit = [jsonb, texts, jsonb, SqlType.Boolean, SqlType.Text];
        catalog.Add("jsonb_insert", edit[..3], jsonb, Insert);
        catalog.Add("jsonb_insert", edit[..4], jsonb, Insert);
        for (var count = 3; count <= edit.Length; count++)
        {
            catalog.Add("jsonb_set_lax", edit[..count], jsonb, SetLax, FunctionTraits.AcceptsNulls);
        }

        foreach (var parameters in (ImmutableArray<SqlType>[])[[texts], [texts, texts]])
        {
            catalog.Add("jsonb_object", parameters, jsonb, static call => Jsonb.OfMembers(MembersOf(call)).ToValue());
            catalog.Add("json_object", parameters, SqlType.Json, ObjectText);
        }

        catalog.Add("jsonb_pretty", [jsonb], SqlType.Text,
            static call => SqlValue.Text(AppendIndented(new(), Jsonb.Of(call[0]), "\n").ToString()));
        catalog.Add("json_strip_nulls", [SqlType.Json], SqlType.Json, StripNulls);
        AddNamesOfOperators(catalog);
    }

    // Drivers in which ? is a placeholder need these names.
    private static void AddNamesOfOperators(FunctionCatalog catalog)
    {
        (string Name, string Symbol)[] names =
        [
            ("jsonb_exists", "?"), ("jsonb_exists_any", "?|"), ("jsonb_exists_all", "?&"), ("jsonb_contains", "@>"),
            ("jsonb_contained", "<@"), ("jsonb_concat", "||"), ("jsonb_delete", "-"), ("jsonb_delete_path", "#-"),
        ];
        foreach (var (name, symbol) in names)
        {
            foreach (var same in catalog.Find(symbol).OfType<ScalarFunction>().Where(static one => one.Parameters[0] == SqlType.Jsonb))
            {
                catalog.Add(new ScalarFunction(name, same.Parameters, same.Result, FunctionTraits.None, same.CreateBody));
            }
        }
    }

    private static SqlValue Insert(Invocation call)
    {
        var (root, path, value) = (Jsonb.Of(call[0]), call[1].AsArray, Jsonb.Of(call[2]));
        if (path.Length == 0 || JsonEdits.Find(root, path) is null)
        {
            return JsonEdits.Set(root, path, value, creates: true).ToValue();
        }

        if (JsonEdits.Find(root, path[..^1]) is not { Kind: JsonKind.Array } parent)
        {
            throw new SqlException(SqlStates.InvalidParameterValue, "cannot replace existing key; use jsonb_set");
        }

        var items = parent.Items;
        var index = JsonEdits.IndexOf(path[^1].AsText)!.Value;
        var isAfter = call.Count > 3 && call[3].IsTrue;
        var longer = Jsonb.OfElements(items.Insert((index < 0 ? index + items.Length : index) + (isAfter ? 1 : 0), value));
        return (path.Length == 1 ? longer : JsonEdits.Set(root, path[..^1], longer, creates: false)).ToValue();
    }

    private static SqlValue SetLax(Invocation call)
    {
        var creates = call.Count > 3 ? call[3] : SqlValue.True;
        if (call[0].IsNull || call[1].IsNull || creates.IsNull)
        {
            return default;
        }

        return (call.Count > 4 ? call[4].AsText : "use_json_null") switch
        {
            not null when !call[2].IsNull => Set(Jsonb.Of(call[2])),
            "use_json_null" => Set(Jsonb.Null),
            "delete_key" => Set(null),
            "return_target" => call[0],
            "raise_exception" => throw new SqlException(SqlStates.NullNotAllowed, "JSON value must not be null"),
            _ => throw new SqlException(
                SqlStates.InvalidParameterValue, "the last argument must be delete_key, return_target, use_json_null or raise_exception"),
        };

        SqlValue Set(Jsonb? value) =>
            JsonEdits.Set(Jsonb.Of(call[0]), call[1].AsArray, value, value is not null && creates.IsTrue).ToValue();
    }

    // A single array has keys and values in turn.
    private static IEnumerable<(string Key, Jsonb Value)> MembersOf(Invocation call)
    {
        var first = call[0].AsArray;
        if (call.Count == 1 ? first.Length % 2 != 0 : first.Length != call[1].AsArray.Length)
        {
            throw new SqlException(SqlStates.ArraySubscriptError, "an object needs as many values as keys");
        }

        var pairs = call.Count == 1 ? first.Chunk(2).Select(static two => (First: two[0], Second: two[1])) : first.Zip(call[1].AsArray);
        return pairs.Select(static pair =>
        {
            SqlException.ThrowIf(pair.First.IsNull, SqlStates.NullNotAllowed, "a key must not be null");
            return (pair.First.AsText, pair.Second.IsNull ? Jsonb.Null : Jsonb.OfText(pair.Second.AsText));
        });
    }

    private static SqlValue ObjectText(Invocation call)
    {
        var text = new StringBuilder();
        foreach (var (key, value) in MembersOf(call))
        {
            text.Append(text.Length > 0 ? ", " : "").AppendBounded($"{JsonText.Quote(key)} : {JsonText.Format(value)}");
        }

        return SqlValue.Text($"{{{text}}}");
    }

    private static StringBuilder AppendIndented(StringBuilder text, Jsonb value, string newLine)
    {
        if (value.IsScalar)
        {
            return text.AppendBounded(JsonText.Format(value));
        }

        var (isArray, inner) = (value.Kind == JsonKind.Array, newLine + "    ");
        text.Append(isArray ? '[' : '{');
        foreach (var (index, item) in value.Items.Index())
        {
            text.Append(index > 0 ? "," : "").Append(inner).AppendBounded(isArray ? "" : $"{JsonText.Quote(value.Keys[index])}: ");
            AppendIndented(text, item, inner);
        }

        return text.AppendBounded(newLine).Append(isArray ? ']' : '}');
    }

    private static SqlValue StripNulls(Invocation call)
    {
        // This refuses the escapes that json can hold and a text cannot.
        JsonParser.Parse(call[0].AsText);
        return SqlValue.Text(WithoutNulls(VerbatimJsonFunctions.Read(call[0]), call.Context));
    }

    private static string WithoutNulls(JsonElement node, EvaluationContext context)
    {
        var text = node.ValueKind switch
        {
            JsonValueKind.String => JsonText.Quote(node.GetString()!),
            JsonValueKind.Array => $"[{string.Join(',', node.EnumerateArray().Select(item => WithoutNulls(item, context)))}]",
            JsonValueKind.Object => $"{{{string.Join(',', Members())}}}",
            _ => node.GetRawText(),
        };
        context.Spend(text.Length);
        return text;

        IEnumerable<string> Members() => node.EnumerateObject().Where(static member => member.Value.ValueKind != JsonValueKind.Null)
            .Select(member => $"{JsonText.Quote(member.Name)}:{WithoutNulls(member.Value, context)}");
    }
}
