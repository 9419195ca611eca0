namespace OrleansGeo.Expressions;

/// <summary>Calls of built-in functions with VARIADIC, whose last arguments are the elements of an array.</summary>
internal static class VariadicCalls
{
    private static readonly Dictionary<ScalarFunction, ScalarFunction> s_withArray = FunctionCatalog.BuiltIn.All
        .OfType<ScalarFunction>().Where(static function => function.IsVariadic).Distinct().ToDictionary(static one => one, WithArray);

    private static readonly Dictionary<ScalarFunction, ScalarFunction> s_plain =
        s_withArray.ToDictionary(static pair => pair.Value, static pair => pair.Key);

    /// <summary>Returns the function that a call names; null unless the call has VARIADIC.</summary>
    public static ScalarFunction? NamedBy(Call call) => s_plain.GetValueOrDefault(call.Function);

    /// <summary>Does the reverse.</summary>
    public static ScalarFunction? TakingArray(ScalarFunction named) => s_withArray.GetValueOrDefault(named);

    public static Expression Resolve(Resolver resolver, string name, ImmutableArray<Expression> arguments)
    {
        var array = arguments[^1];
        var sample = resolver.Function(name, [.. arguments[..^1], new Constant(default, array.Type.Element ?? SqlType.Text)]);
        if (sample is not Call { Function.IsVariadic: true } call || call.Function.Parameters.Length != arguments.Length)
        {
            throw SqlException.Unsupported($"VARIADIC in this call of {name}");
        }

        if (call.Function.Parameters[^1] != SqlType.Any)
        {
            array = resolver.Require(array, call.Function.Parameters[^1].ToArray(), "VARIADIC");
        }

        SqlException.ThrowIf(array.Type.Element is null, SqlStates.DatatypeMismatch, "VARIADIC argument must be an array");
        return new Call(s_withArray[call.Function], [.. call.Arguments[..^1], array], call.Type);
    }

    private static ScalarFunction WithArray(ScalarFunction function) => new(
        function.Name, function.Parameters, function.Result, function.Traits,
        written => call => Run(function, written, call));

    // Only format takes a null array as an empty one.
    private static SqlValue Run(ScalarFunction function, Call written, Invocation call)
    {
        var last = call.Count - 1;
        var elements = call[last].IsNull ? [] : call[last].AsArray;
        if ((call[last].IsNull && function.Name != "format") || (function.IsStrict && Array.Exists(elements, static one => one.IsNull)))
        {
            return default;
        }

        var type = call.TypeOf(last).Element!;
        ImmutableArray<Expression> arguments = [.. written.Arguments[..last], .. elements.Select(value => new Constant(value, type))];
        var body = function.CreateBody(new(function, arguments, call.ResultType));
        return body(new([.. call.ToArray().Take(last), .. elements], arguments, call.ResultType, call.Context));
    }
}
