namespace OrleansGeo.Expressions;

/// <summary>The casts of citext, and its operators and functions that ignore case. All others take it as text.</summary>
internal static class CitextFunctions
{
    private delegate SqlValue OnText(params SqlValue[] arguments);

    /// <summary>Adds them after the functions of text, which they call.</summary>
    public static void AddTo(FunctionCatalog catalog)
    {
        var (citext, text) = (SqlType.Citext, SqlType.Text);
        catalog.AddCast(citext, text, CastContext.Implicit, null);
        catalog.AddCast(citext, SqlType.VarChar, CastContext.Implicit, null);
        foreach (var from in (SqlType[])[SqlType.VarChar, SqlType.Char, SqlType.Boolean])
        {
            catalog.AddCast(from, citext, CastContext.Assignment, catalog.FindCast(from.Kind, text.Kind)!.Value.Convert);
        }

        catalog.AddCast(text, citext, CastContext.Assignment, null);
        foreach (var symbol in (string[])["~", "~*", "!~", "!~*", "~~", "~~*", "!~~", "!~~*"])
        {
            var caseless = OfText(catalog, $"{symbol.TrimEnd('*')}*", 2);
            catalog.Add(new ScalarFunction(symbol, [citext, citext], caseless.Result, FunctionTraits.None, caseless.CreateBody));
            catalog.Add(new ScalarFunction(symbol, [citext, text], caseless.Result, FunctionTraits.None, caseless.CreateBody));
        }

        AddFunctions(catalog);
    }

    /// <summary>Tells if citext has an overload of an operator or function.</summary>
    public static bool Has(string name) => FunctionCatalog.BuiltIn.Find(name).Any(static one => one.Parameters.Contains(SqlType.Citext));

    private static void AddFunctions(FunctionCatalog catalog)
    {
        var (citext, text) = (SqlType.Citext, SqlType.Text);
        var (match, replace) = (OfText(catalog, "regexp_match", 3), OfText(catalog, "regexp_replace", 4));
        foreach (var flags in new SqlType[][] { [], [text] })
        {
            Add(match.Name, [citext, citext, .. flags], match, (run, call) => run(call[0], call[1], FlagsAt(call, 2)));
            Add(replace.Name, [citext, citext, text, .. flags], replace, (run, call) => run(call[0], call[1], call[2], FlagsAt(call, 3)));
        }

        Add("replace", [citext, citext, citext], replace, (run, call) => run(call[0], AsPattern(call[1]), call[2], SqlValue.Text("gi")));
        Add("strpos", [citext, citext], OfText(catalog, "strpos", 2), (run, call) => run(Lower(call[0]), Lower(call[1])));
        Add("translate", [citext, citext, text], OfText(catalog, "translate", 3), (run, call) =>
            run(run(call[0], Lower(call[1]), call[2]), SqlValue.Text(CodePoints.ToUpper(call[1].AsText)), call[2]));
        catalog.AddOfExtension("split_part", [citext, citext, SqlType.Integer], text, call =>
            SqlValue.Text(SplitPart(call[0].AsText, call[1].AsText, (int)call[2].AsInt64)));

        void Add(string name, ImmutableArray<SqlType> parameters, ScalarFunction inner, Func<OnText, Invocation, SqlValue> body)
        {
            var function = new ScalarFunction(name, parameters, inner.Result, FunctionTraits.None, node =>
            {
                var run = inner.CreateBody(node);
                return call => body(values => run(new(values, node.Arguments, node.Type, call.Context)), call);
            });
            catalog.Add(function);
            catalog.Add($"public.{name}", function);
        }
    }

    private static ScalarFunction OfText(FunctionCatalog catalog, string name, int parameters) =>
        (ScalarFunction)catalog.Find(name).First(one => one.Parameters.SequenceEqual(Enumerable.Repeat(SqlType.Text, parameters)));

    private static SqlValue Lower(SqlValue value) => SqlValue.Text(CitextBehavior.KeyOf(value.AsText));

    // The flag c asks for case to matter.
    private static SqlValue FlagsAt(Invocation call, int index)
    {
        var flags = index < call.Count ? call[index].AsText : "";
        return SqlValue.Text(flags.Contains('c') ? flags : $"{flags}i");
    }

    private static SqlValue AsPattern(SqlValue literal) => SqlValue.Text(string.Concat(
        literal.AsText.Select(static unit => char.IsAscii(unit) && !char.IsAsciiLetterOrDigit(unit) ? $"\\{unit}" : $"{unit}")));

    // Unlike the function of text, it returns null for a part that does not exist. Lower case keeps the place of each character.
    private static string? SplitPart(string text, string delimiter, int number)
    {
        SqlException.UnsupportedIf(delimiter.Length == 0, "split_part of citext with an empty delimiter");
        var (lower, search) = (CitextBehavior.KeyOf(text), CitextBehavior.KeyOf(delimiter));
        var count = 0;
        foreach (var part in TextSearch.Split(lower, search))
        {
            if (++count == number)
            {
                return text[part];
            }
        }

        return null;
    }
}
