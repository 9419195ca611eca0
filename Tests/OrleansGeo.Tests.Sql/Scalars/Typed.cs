namespace OrleansGeo.Tests.Sql.Scalars;

/// <summary>Builds and computes expressions without the parser.</summary>
internal static class Typed
{
    public static Resolver Resolve => new(new());

    public static Expression Literal(string? text, SqlType type) => Resolve.Cast(Constant.Unknown(text), type, CastContext.Explicit);

    /// <summary>Calls a function or an operator. An int is an integer, and a string is an unknown literal.</summary>
    public static Expression Call(string name, params object[] arguments)
    {
        ImmutableArray<Expression> operands = [.. arguments.Select(argument => argument switch
        {
            int number => Constant.Number(number.ToString()),
            string text => Constant.Unknown(text),
            _ => (Expression)argument,
        })];
        return char.IsLetter(name[0]) ? Resolve.Function(name, operands) : Resolve.Operator(name, operands);
    }

    /// <summary>Returns the text of the result, or the SQLSTATE.</summary>
    public static string Outcome(Func<Expression> build)
    {
        try
        {
            var expression = build();
            return ExpressionCompiler.Evaluate(expression, new()) is { IsNull: false } value ? expression.Type.Format(value) : "NULL";
        }
        catch (SqlException error)
        {
            return error.State;
        }
    }
}
