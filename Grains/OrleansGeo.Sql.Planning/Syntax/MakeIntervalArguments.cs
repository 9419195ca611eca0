namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>The arguments of make_interval, the only built-in function that takes them by name.</summary>
internal static class MakeIntervalArguments
{
    /// <summary>Returns a call with all arguments by position.</summary>
    public static CallSyntax InOrder(CallSyntax call)
    {
        var values = new ExpressionSyntax?[Math.Max(call.Arguments.Length, MakeInterval.Parameters.Length)];
        foreach (var (index, argument) in call.Arguments.Index())
        {
            var (position, value) =
                argument is ArgumentSyntax({ } name, var named, _) ? (MakeInterval.Parameters.IndexOf(name), named) : (index, argument);
            if (position < 0 || values[position] is not null)
                throw new SqlException(SqlStates.UndefinedFunction, "make_interval has no further parameter of this name", argument.Offset);
            values[position] = value;
        }
        return call with { Arguments = [.. values.Select(value => value ?? new LiteralSyntax(LiteralKind.Number, "0", call.Offset))] };
    }
}
