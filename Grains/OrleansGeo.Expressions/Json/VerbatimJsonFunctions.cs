using System.Text.Json;

namespace OrleansGeo.Expressions;

/// <summary>The operators, functions and casts of json. A part keeps its text. Those of jsonb apply too, by an implicit cast.</summary>
internal static class VerbatimJsonFunctions
{
    public static void AddTo(FunctionCatalog catalog)
    {
        var json = SqlType.Json;
        AddAccess(catalog, "", "", json, part => SqlValue.Text(part?.GetRawText()));
        AddAccess(catalog, ">", "_text", SqlType.Text, Unquoted);
        catalog.Add("json_typeof", json, SqlType.Text, a => SqlValue.Text(TypeNameOf(JsonBehavior.Read(a.AsText))));
        catalog.Add("json_array_length", json, SqlType.Integer,
            a => SqlValue.Int64(Expect(JsonBehavior.Read(a.AsText), "array", "get the length of").GetArrayLength()));
        catalog.AddTable("json_object_keys", [json], SqlType.Text,
            call => Expect(Read(call[0]), "object", "get the keys of").EnumerateObject().Select(member => SqlValue.Text(member.Name)));

        // PostgreSQL has no such operator. A literal beside json does not choose it; see JsonConcatenation.
        catalog.Add("||", json, json, SqlType.Jsonb, (a, b) => JsonEdits.Concatenate(ToJsonb(a), ToJsonb(b)).ToValue());

        catalog.AddCast(json, SqlType.Jsonb, CastContext.Implicit, (value, _) => ToJsonb(value).ToValue());
        catalog.AddCast(SqlType.Jsonb, json, CastContext.Assignment,
            (value, _) => SqlValue.Text(Jsonb.Of(value).SentText ?? JsonText.Format(Jsonb.Of(value))));
        foreach (var type in JsonFunctions.NumberTypes.Add(SqlType.Boolean))
        {
            var convert = catalog.FindCast(TypeKind.Jsonb, type.Kind)!.Value.Convert!;
            catalog.AddCast(json, type, CastContext.Explicit, (value, context) => convert(ToJsonb(value).ToValue(), context));
        }
    }

    private static void AddAccess(FunctionCatalog catalog, string arrow, string suffix, SqlType result, Func<JsonElement?, SqlValue> output)
    {
        var json = SqlType.Json;
        catalog.Add($"->{arrow}", json, SqlType.Text, result,
            (a, key) => output(Read(a) is { ValueKind: JsonValueKind.Object } root ? Find(root, [key]) : null));
        catalog.Add($"->{arrow}", json, SqlType.Integer, result, (a, index) => output(ElementOf(Read(a), index.AsInt64)));
        catalog.Add($"#>{arrow}", json, SqlType.Text.ToArray(), result, (a, path) => output(Find(Read(a), path.AsArray)));
        catalog.Add($"json_extract_path{suffix}", [json, SqlType.Text], result,
            call => output(Find(Read(call[0]), [.. Enumerable.Range(1, call.Count - 1).Select(i => call[i])])), FunctionTraits.Variadic);
        catalog.AddTable($"json_array_elements{suffix}", [json], result,
            call => Expect(Read(call[0]), "array", "extract elements from").EnumerateArray().Select(item => output(item)),
            columnName: "value");
        RecordFunctions.AddMembers(catalog, $"json_each{suffix}", json, result,
            a => Expect(Read(a), "object", "get the members of").EnumerateObject().Select(member => (member.Name, output(member.Value))));
    }

    private static Jsonb ToJsonb(SqlValue value) => JsonParser.Parse(value.AsText);

    // As in PostgreSQL, an escape that no text can hold is an error wherever it is.
    public static JsonElement Read(SqlValue value)
    {
        var text = value.AsText;
        if (text.Contains(@"\u0000", StringComparison.Ordinal) || text.Contains(@"\ud", StringComparison.OrdinalIgnoreCase))
        {
            JsonParser.Parse(text);
        }

        return JsonBehavior.Read(text);
    }

    // Of members with the same name, the last one that has the rest of the path counts.
    private static JsonElement? Find(JsonElement node, ReadOnlySpan<SqlValue> path)
    {
        if (path is not [{ IsNull: false, AsText: var step }, .. var rest])
        {
            return path.IsEmpty ? node : null;
        }

        if (node.ValueKind != JsonValueKind.Object)
        {
            return JsonEdits.IndexOf(step) is { } index && ElementOf(node, index) is { } element ? Find(element, rest) : null;
        }

        JsonElement? found = null;
        foreach (var member in node.EnumerateObject())
        {
            found = member.Name == step ? Find(member.Value, rest) ?? found : found;
        }

        return found;
    }

    private static JsonElement? ElementOf(JsonElement node, long index) =>
        node.ValueKind == JsonValueKind.Array && node.GetArrayLength() is var length && index >= -length && index < length
            ? node[(int)(index < 0 ? index + length : index)] : null;

    private static SqlValue Unquoted(JsonElement? part) => part switch
    {
        null or { ValueKind: JsonValueKind.Null } => SqlValue.Null,
        { ValueKind: JsonValueKind.String } text => SqlValue.Text(text.GetString()),
        { } other => SqlValue.Text(other.GetRawText()),
    };

    private static string TypeNameOf(JsonElement node) => node.ValueKind switch
    {
        JsonValueKind.Null => "null",
        JsonValueKind.String => "string",
        JsonValueKind.Number => "number",
        JsonValueKind.Array => "array",
        JsonValueKind.Object => "object",
        _ => "boolean",
    };

    private static JsonElement Expect(JsonElement node, string typeName, string action)
    {
        if (TypeNameOf(node) != typeName)
        {
            throw new SqlException(
                SqlStates.InvalidParameterValue, $"cannot {action} a json {TypeNameOf(node)}; it must be of type {typeName}");
        }

        return node;
    }
}
