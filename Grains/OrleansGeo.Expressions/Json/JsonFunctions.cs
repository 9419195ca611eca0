namespace OrleansGeo.Expressions;

/// <summary>The operators, functions and casts of jsonb.</summary>
internal static class JsonFunctions
{
    private static readonly SqlType s_texts = SqlType.Text.ToArray();

    /// <summary>The types to which a JSON number can be cast.</summary>
    public static ImmutableArray<SqlType> NumberTypes { get; } =
        [SqlType.SmallInt, SqlType.Integer, SqlType.BigInt, SqlType.Real, SqlType.Double, SqlType.Numeric];

    public static void AddTo(FunctionCatalog catalog)
    {
        AddAccess(catalog, "", "", SqlType.Jsonb, value => value?.ToValue() ?? default);
        AddAccess(catalog, ">", "_text", SqlType.Text, value => SqlValue.Text(JsonText.Unquoted(value)));
        AddTests(catalog);
        AddEdits(catalog);
        AddCasts(catalog);
        JsonBuilding.AddTo(catalog);
        var jsonb = SqlType.Jsonb;
        catalog.Add("jsonb_typeof", jsonb, SqlType.Text, a => SqlValue.Text(Jsonb.Of(a).TypeName));
        catalog.Add("jsonb_array_length", jsonb, SqlType.Integer,
            a => SqlValue.Int64(Expect(a, "array", "get the length of").Items.Length));
        catalog.AddTable("jsonb_object_keys", [jsonb], SqlType.Text,
            call => Expect(call[0], "object", "get the keys of").Keys.Select(SqlValue.Text));
    }

    // Each way to get a part has one form that returns JSON, and one that returns text.
    private static void AddAccess(FunctionCatalog catalog, string arrow, string suffix, SqlType result, Func<Jsonb?, SqlValue> output)
    {
        var jsonb = SqlType.Jsonb;
        catalog.Add($"->{arrow}", jsonb, SqlType.Text, result, (a, key) => output(Jsonb.Of(a).Member(key.AsText)));

        // PostgreSQL stores a scalar as an array of one element, and this operator shows it.
        catalog.Add($"->{arrow}", jsonb, SqlType.Integer, result,
            (a, index) => output(Jsonb.Of(a) is var root && root.IsScalar && index.AsInt64 is 0 or -1
                ? root : root.Element(index.AsInt64)));
        catalog.Add($"#>{arrow}", jsonb, s_texts, result, (a, path) => output(JsonEdits.Find(Jsonb.Of(a), path.AsArray)));
        catalog.Add($"jsonb_extract_path{suffix}", [jsonb, SqlType.Text], result,
            call => output(JsonEdits.Find(Jsonb.Of(call[0]), Enumerable.Range(1, call.Count - 1).Select(i => call[i]))),
                FunctionTraits.Variadic);
        catalog.AddTable($"jsonb_array_elements{suffix}", [jsonb], result,
            call => Expect(call[0], "array", "extract elements from").Items.Select(output), columnName: "value");
        RecordFunctions.AddMembers(catalog, $"jsonb_each{suffix}", jsonb, result,
            a => Expect(a, "object", "get the members of").Members.Select(member => (member.Key, output(member.Value))));
    }

    private static void AddTests(FunctionCatalog catalog)
    {
        var (jsonb, boolean) = (SqlType.Jsonb, SqlType.Boolean);
        catalog.Add("@>", [jsonb, jsonb], boolean,
            call => SqlValue.Boolean(JsonOrder.Contains(Jsonb.Of(call[0]), Jsonb.Of(call[1]), call.Context)));
        catalog.Add("<@", [jsonb, jsonb], boolean,
            call => SqlValue.Boolean(JsonOrder.Contains(Jsonb.Of(call[1]), Jsonb.Of(call[0]), call.Context)));
        catalog.Add("?", jsonb, SqlType.Text, boolean, (a, key) => SqlValue.Boolean(KeysOf(Jsonb.Of(a)).Contains(key.AsText)));
        catalog.Add("?|", jsonb, s_texts, boolean, (a, keys) => SqlValue.Boolean(TextsOf(keys).Intersect(KeysOf(Jsonb.Of(a))).Any()));
        catalog.Add("?&", jsonb, s_texts, boolean, (a, keys) => SqlValue.Boolean(!TextsOf(keys).Except(KeysOf(Jsonb.Of(a))).Any()));
        catalog.AddUnsupported("@?", jsonb, SqlType.Text);
        catalog.AddUnsupported("@@", jsonb, SqlType.Text);
    }

    private static void AddEdits(FunctionCatalog catalog)
    {
        var jsonb = SqlType.Jsonb;
        catalog.Add("||", jsonb, jsonb, jsonb, (a, b) => JsonEdits.Concatenate(Jsonb.Of(a), Jsonb.Of(b)).ToValue());
        catalog.Add("-", jsonb, SqlType.Text, jsonb, (a, key) => JsonEdits.RemoveKeys(Jsonb.Of(a), [key.AsText]).ToValue());
        catalog.Add("-", jsonb, s_texts, jsonb, (a, keys) => JsonEdits.RemoveKeys(Jsonb.Of(a), TextsOf(keys)).ToValue());
        catalog.Add("-", jsonb, SqlType.Integer, jsonb, (a, index) => JsonEdits.RemoveAt(Jsonb.Of(a), index.AsInt64).ToValue());
        catalog.Add("#-", jsonb, s_texts, jsonb, (a, path) => JsonEdits.Set(Jsonb.Of(a), path.AsArray, null, creates: false).ToValue());
        catalog.Add("jsonb_set", [jsonb, s_texts, jsonb], jsonb, Set);
        catalog.Add("jsonb_set", [jsonb, s_texts, jsonb, SqlType.Boolean], jsonb, Set);
        catalog.Add("jsonb_strip_nulls", jsonb, jsonb, a => JsonEdits.StripNulls(Jsonb.Of(a)).ToValue());

        static SqlValue Set(Invocation call) =>
            JsonEdits.Set(Jsonb.Of(call[0]), call[1].AsArray, Jsonb.Of(call[2]), call.Count == 3 || call[3].IsTrue).ToValue();
    }

    private static void AddCasts(FunctionCatalog catalog)
    {
        catalog.AddCast(SqlType.Jsonb, SqlType.Boolean, CastContext.Explicit,
            (value, _) => SqlValue.Boolean(Expect(value, "boolean", "cast to boolean").Kind == JsonKind.True));
        foreach (var type in NumberTypes)
        {
            var action = $"cast to {type.Name}";
            catalog.AddCast(SqlType.Jsonb, type, CastContext.Explicit, (value, context) =>
            {
                var number = Expect(value, "number", action).Number.ToValue();
                return Conversions.Create(SqlType.Numeric, type, truncates: false)?.Invoke(number, context) ?? number;
            });
        }
    }

    // The operator ? also finds the strings of an array, and a string itself.
    private static IEnumerable<string> KeysOf(Jsonb value) => value.Kind switch
    {
        JsonKind.String => [value.Text],
        JsonKind.Array => value.Items.Where(element => element.Kind == JsonKind.String).Select(element => element.Text),
        _ => value.Keys,
    };

    private static IEnumerable<string> TextsOf(SqlValue array) => array.AsArray.Where(text => !text.IsNull).Select(text => text.AsText);

    private static Jsonb Expect(SqlValue value, string typeName, string action)
    {
        var json = Jsonb.Of(value);
        if (json.TypeName != typeName)
        {
            throw new SqlException(
                SqlStates.InvalidParameterValue, $"cannot {action} a jsonb {json.TypeName}; it must be of type {typeName}");
        }

        return json;
    }
}
