using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Binds the functions of the catalog that return several columns, in FROM. Each column is a table function of its own.</summary>
internal static class CatalogRows
{
    private static readonly Signature s_options = new(
        [SqlType.Text.ToArray()], [("option_name", SqlType.Text), ("option_value", SqlType.Text)],
        static call => call[0].AsArray.Select(OptionOf));

    private static readonly Signature s_keywords = new(
        [],
        [
            ("word", SqlType.Text), ("catcode", SqlType.Letter), ("barelabel", SqlType.Boolean), ("catdesc", SqlType.Text),
            ("baredesc", SqlType.Text),
        ],
        static _ => ListKeywords());

    /// <summary>Returns null for another function.</summary>
    public static BoundFrom? TryBind(FunctionTableSyntax syntax, Scope scope)
    {
        if (syntax.Functions is not [{ Call: CallSyntax { Name: "pg_options_to_table" or "pg_get_keywords" } call, Columns: [] }])
            return null;
        var (parameters, columns, rows) = call.Name == "pg_get_keywords" ? s_keywords : s_options;
        var given = ExpressionBinder.BindAll(call.Arguments, scope);
        if (given.Length != parameters.Length
            || given.Zip(parameters).Any(static pair => !Conversions.Exists(pair.First.Type, pair.Second, CastContext.Implicit)))
            throw new SqlException(SqlStates.UndefinedFunction, $"function {call.Name} with these arguments does not exist", call.Offset);

        ImmutableArray<Expression> arguments =
            [.. given.Zip(parameters, (value, type) => scope.Resolver.Cast(value, type, CastContext.Implicit))];
        TableFunctionColumn ColumnOf((string Name, SqlType Type) column, int position) => new(
            scope.AddColumn(column.Name, column.Type),
            new(new(call.Name, parameters, column.Type, FunctionTraits.None, one => rows(one).Select(row => row[position])),
                arguments, column.Type));
        var plan = new TableFunctionNode(
            [.. columns.Select(ColumnOf)], syntax.HasOrdinality ? scope.AddColumn("ordinality", SqlType.BigInt) : null);
        return new(plan, [FromBinder.Expose(call.Name, plan.Columns, syntax.Alias, scope, syntax.Offset)], IsLateral: true);
    }

    private static SqlValue[] OptionOf(SqlValue option)
    {
        if (option.IsNull)
            throw new SqlException(SqlStates.NullNotAllowed, "null array element not allowed in this context");
        return option.AsText.Split('=', 2) is [var name, var value] ? [SqlValue.Text(name), SqlValue.Text(value)] : [option, SqlValue.Null];
    }

    private static IEnumerable<SqlValue[]> ListKeywords()
    {
        (IEnumerable<string> Words, string Code, string Text)[] classes =
        [
            (Keywords.Unreserved, "U", "unreserved"),
            (Identifiers.NeverFunctions, "C", "unreserved (cannot be function or type name)"),
            (Identifiers.NeverColumns, "T", "reserved (can be function or type name)"),
            (Identifiers.Reserved, "R", "reserved"),
        ];
        return classes.SelectMany(static one => one.Words.Select(word => (Word: word, one.Code, one.Text)))
            .OrderBy(static one => one.Word, StringComparer.Ordinal)
            .Select(static one => RowOf(one.Word, one.Code, one.Text, Keywords.IsBareLabel(new(TokenKind.Word, one.Word, 0, 0))));

        static SqlValue[] RowOf(string word, string code, string text, bool isBare) =>
        [
            SqlValue.Text(word), SqlValue.Text(code), SqlValue.Boolean(isBare), SqlValue.Text(text),
            SqlValue.Text(isBare ? "can be bare label" : "requires AS"),
        ];
    }

    private sealed record Signature(
        ImmutableArray<SqlType> Parameters, (string Name, SqlType Type)[] Columns, Func<Invocation, IEnumerable<SqlValue[]>> Rows);
}
