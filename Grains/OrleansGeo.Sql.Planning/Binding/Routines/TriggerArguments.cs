using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>The rules of TG_ARGV. Its subscripts begin at 0, but every array here begins at 1.</summary>
internal static class TriggerArguments
{
    public const string Name = "tg_argv";

    private static readonly Constant s_one = new(SqlValue.Int64(1), SqlType.Integer);

    /// <summary>Binds the subscript of any value.</summary>
    public static Expression BindIndex(SubscriptSyntax subscript, Expression operand, Scope scope)
    {
        var index = ExpressionBinder.Bind(subscript.Index, scope);
        return operand is Parameter && IsArguments(subscript.Operand, scope) ? scope.Resolver.Operator("+", index, s_one) : index;
    }

    /// <summary>Returns null unless a call asks for one of its bounds.</summary>
    public static Expression? TryBindBound(CallSyntax call, Scope scope) =>
        call is { Name: "array_lower" or "array_upper", Arguments: [var array, _] } && IsArguments(array, scope)
            ? scope.Resolver.Operator("-", scope.Resolver.Function(call.Name, ExpressionBinder.BindAll(call.Arguments, scope)), s_one)
            : null;

    /// <summary>Refuses the uses in the body of a trigger function that could show where the array begins.</summary>
    public static void CheckUses(string body)
    {
        var tokens = Lexer.Split(body);
        for (var i = 2; i < tokens.Count; i++)
        {
            if (tokens[i] is { Kind: TokenKind.Word or TokenKind.QuotedName, Text: Name } && !HidesBounds(tokens, i))
                throw SqlException.Unsupported("this use of TG_ARGV, in place of a subscript, FOREACH or ANY,", tokens[i].Offset);
        }
    }

    private static bool IsArguments(ExpressionSyntax value, Scope scope) =>
        value is ColumnSyntax { Name.Text: Name } && scope.Statement.Variables is { IsOfTrigger: true };

    private static bool HidesBounds(List<Token> tokens, int at)
    {
        var (before, next) = (tokens[at - 1], tokens[at + 1]);
        if (next.Is("["))
            return IsElement(tokens, at + 1);
        if (before.Is("(") && tokens[at - 2].Word is "any" or "all" or "unnest" or "cardinality" or "array_length" or "array_to_string")
            return true;
        if (before.Is("(") && tokens[at - 2].Word is "array_lower" or "array_upper")
            return next.Is(",");
        return before.Is("array") || before.Is("-") || next.Is("is");
    }

    // False for a slice, and for the target of an assignment.
    private static bool IsElement(List<Token> tokens, int open)
    {
        var end = tokens.FindIndex(open, static one => one.Is("]") || one.Is(":"));
        return end < 0 || (tokens[end].Is("]") && !tokens[end + 1].Is(":="));
    }
}
