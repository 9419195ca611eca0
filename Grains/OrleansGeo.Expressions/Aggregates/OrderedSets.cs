namespace OrleansGeo.Expressions;

/// <summary>Percentiles, ranks and the most frequent value. Each function takes the values of a group as an array.</summary>
internal static class OrderedSets
{
    private const FunctionTraits Traits = FunctionTraits.AcceptsNulls;

    // For each key, a rank gets the value that it ranks, and the flags for DESC and NULLS FIRST.
    private const int ArgumentsPerKey = 3;

    private static readonly ScalarFunction[] s_all =
    [
        Percentile("percentile_cont", Continuous),
        Percentile("percentile_disc", static (values, fraction) => values[Math.Max((int)Math.Ceiling(fraction * values.Length) - 1, 0)]),
        new("mode", [SqlType.AnyArray], SqlType.AnyElement, Traits, static _ => Mode),
        Rank("rank", SqlType.BigInt, static (before, _, _) => SqlValue.Int64(1 + before)),
        Rank("dense_rank", SqlType.BigInt, static (before, _, _) => SqlValue.Int64(1 + before)),
        Rank("percent_rank", SqlType.Double, static (before, _, all) => SqlValue.Double(before / Math.Max(all, 1.0))),
        Rank("cume_dist", SqlType.Double, static (before, equal, all) => SqlValue.Double((1 + before + equal) / (all + 1.0))),
    ];

    private delegate SqlValue RankFormula(int before, int equal, int all);

    public static ScalarFunction? Find(string name) => Array.Find(s_all, function => function.Name == name);

    /// <summary>
    /// Tells whether the function ranks a further row. Its array is that of <see cref="CollectedArguments"/>, for dense_rank without
    /// duplicates. The array of the other functions is sorted.
    /// </summary>
    public static bool IsRank(ScalarFunction function) => function.IsVariadic;

    private static ScalarFunction Rank(string name, SqlType result, RankFormula formula) =>
        new(name, [SqlType.Any], result, Traits | FunctionTraits.Variadic, _ => call => Rank(call, formula));

    private static SqlValue Rank(Invocation call, RankFormula formula)
    {
        var (members, keys, before, equal) = (call[0].IsNull ? [] : call[0].AsArray, call.Count / ArgumentsPerKey, 0, 0);
        for (var first = 0; first < members.Length; first += keys)
        {
            var order = 0;
            for (var key = 0; key < keys && order == 0; key++)
            {
                order = Compare(members[first + key], call, 1 + (key * ArgumentsPerKey));
            }

            before += order < 0 ? 1 : 0;
            equal += order == 0 ? 1 : 0;
        }

        return formula(before, equal, members.Length / keys);
    }

    private static int Compare(SqlValue member, Invocation call, int sought) => member.IsNull || call[sought].IsNull
        ? member.IsNull.CompareTo(call[sought].IsNull) * (call[sought + 2].IsTrue ? -1 : 1)
        : Math.Sign(call.TypeOf(sought).Behavior.Compare(member, call[sought])) * (call[sought + 1].IsTrue ? -1 : 1);

    // The second argument is a fraction, or an array of fractions.
    private static ScalarFunction Percentile(string name, Func<SqlValue[], double, SqlValue> valueAt) =>
        new(name, [SqlType.AnyArray, SqlType.Any], SqlType.Any, Traits, _ => call => Percentile(call, valueAt));

    private static SqlValue Percentile(Invocation call, Func<SqlValue[], double, SqlValue> valueAt)
    {
        var values = ValuesOf(call);
        return call.TypeOf(1).Element is null ? At(call[1])
            : call[1].IsNull || values is [] ? default
            : SqlValue.Array(Array.ConvertAll(call[1].AsArray, At));

        SqlValue At(SqlValue fraction) => fraction switch
        {
            { IsNull: true } => default,
            { AsDouble: >= 0 and <= 1 } => values is [] ? default : valueAt(values, fraction.AsDouble),
            _ => throw new SqlException(SqlStates.NumericOutOfRange, "a percentile must be between 0 and 1"),
        };
    }

    private static SqlValue Continuous(SqlValue[] values, double fraction)
    {
        var place = fraction * (values.Length - 1);
        var (low, high, part) = (values[(int)place], values[(int)Math.Ceiling(place)], place - (int)place);
        return double.IsInteger(place) ? low
            : low.Reference is Interval ? Interval.Of(high).Subtract(Interval.Of(low)).Multiply(part).Add(Interval.Of(low)).ToValue()
            : SqlValue.Double(low.AsDouble + (part * (high.AsDouble - low.AsDouble)));
    }

    // Of equally frequent values, the first wins.
    private static SqlValue Mode(Invocation call)
    {
        var (values, type) = (ValuesOf(call), call.ResultType.Behavior);
        var (best, most, start) = (SqlValue.Null, 0, 0);
        for (var i = 0; i < values.Length; i++)
        {
            start = type.Compare(values[start], values[i]) == 0 ? start : i;
            if (i - start == most)
            {
                (best, most) = (values[start], most + 1);
            }
        }

        return best;
    }

    private static SqlValue[] ValuesOf(Invocation call) => call[0].IsNull ? [] : Array.FindAll(call[0].AsArray, static one => !one.IsNull);
}
