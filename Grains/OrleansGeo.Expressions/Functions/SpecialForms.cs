namespace OrleansGeo.Expressions;

/// <summary>The functions behind syntax. They have no entry in the catalog, because no name finds them.</summary>
internal static class SpecialForms
{
    public static readonly ScalarFunction NullIf = new(
        "nullif", [SqlType.Any, SqlType.Any], SqlType.Any, FunctionTraits.AcceptsNulls,
        _ => call => !call[0].IsNull && !call[1].IsNull && call.ResultType.Compare(call[0], call[1]) == 0 ? default : call[0]);

    public static readonly ScalarFunction Greatest = Extreme("greatest", ComparisonOperator.Greater);

    public static readonly ScalarFunction Least = Extreme("least", ComparisonOperator.Less);

    public static readonly ScalarFunction Subscript = new(
        "subscript", [SqlType.AnyArray, SqlType.Integer], SqlType.AnyElement, FunctionTraits.None,
        _ => call => call[1].AsInt64 - call.LowerBoundOf(0) is >= 0 and var index && index < call[0].AsArray.Length
            ? call[0].AsArray[index] : default);

    /// <summary>One function for each operator, so that equal expressions have the same.</summary>
    private static readonly Dictionary<(Routine Operator, bool IsAll), ScalarFunction> s_quantified = FunctionCatalog.BuiltIn.All
        .OfType<ScalarFunction>().Where(function => function.IsOperator && function.Result == SqlType.Boolean)
        .SelectMany(function => new[] { (function, isAll: false), (function, isAll: true) })
        .ToDictionary(key => ((Routine)key.function, key.isAll), key => Quantify(key.function, key.isAll));

    private static readonly Dictionary<ScalarFunction, (Routine Operator, bool IsAll)> s_tests =
        s_quantified.ToDictionary(static pair => pair.Value, static pair => pair.Key);

    /// <summary>Returns the function that applies an operator such as LIKE to a value and ANY or ALL elements of an array.</summary>
    public static ScalarFunction Quantified(ScalarFunction test, bool isAll) => s_quantified[(test, isAll)];

    /// <summary>The reverse of <see cref="Quantified"/>; null for any other function.</summary>
    public static (Routine Operator, bool IsAll)? TestOf(ScalarFunction function) =>
        s_tests.TryGetValue(function, out var test) ? test : null;

    private static ScalarFunction Extreme(string name, ComparisonOperator wins) =>
        new(name, [SqlType.Any], SqlType.Any, FunctionTraits.AcceptsNulls | FunctionTraits.Variadic, _ => call =>
        {
            var best = SqlValue.Null;
            for (var i = 0; i < call.Count; i++)
            {
                best = !call[i].IsNull && (best.IsNull || wins.Holds(call.ResultType.Compare(call[i], best))) ? call[i] : best;
            }

            return best;
        });

    private static ScalarFunction Quantify(ScalarFunction test, bool isAll) =>
        new($"{test.Name} {(isAll ? "ALL" : "ANY")}", [SqlType.Any, SqlType.AnyArray], test.Result, FunctionTraits.AcceptsNulls, site =>
        {
            var single = new Call(test, [site.Arguments[0], new Constant(SqlValue.Null, site.Arguments[1].Type.Element!)], site.Type);
            var (body, pair) = (test.CreateBody(single), new SqlValue[2]);
            return call =>
            {
                var result = call[1].IsNull ? default : SqlValue.Boolean(isAll);
                foreach (var element in call[1].IsNull ? [] : call[1].AsArray)
                {
                    (pair[0], pair[1]) = (call[0], element);
                    call.Context.Spend(call[0].WorkBytes);
                    var holds = call[0].IsNull || element.IsNull ? default : body(new(pair, single.Arguments, site.Type, call.Context));
                    if (!holds.IsNull && holds.IsTrue != isAll)
                    {
                        return holds;
                    }

                    result = holds.IsNull ? holds : result;
                }

                return result;
            };
        });
}
