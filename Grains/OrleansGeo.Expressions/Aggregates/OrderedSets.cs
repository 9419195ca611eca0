namespace OrleansGeo.Expressions;

/// <summary>Percentiles, ranks and the most frequent value. Each function takes the sorted values of a group as an array.</summary>
internal static class OrderedSets
{
    private const FunctionTraits Traits = FunctionTraits.AcceptsNulls;

    private static readonly ScalarFunction[] s_all =
    [
        new("percentile_cont", [SqlType.AnyArray, SqlType.Double], SqlType.Double, Traits, static _ => Continuous),
        new("percentile_disc", [SqlType.AnyArray, SqlType.Double], SqlType.AnyElement, Traits, static _ => Discrete),
        new("mode", [SqlType.AnyArray], SqlType.AnyElement, Traits, static _ => Mode),
        Rank("rank", SqlType.BigInt, static (call, all) => SqlValue.Int64(1 + all.Count(one => OrderOf(one, call) < 0))),
        Rank("dense_rank", SqlType.BigInt, DenseRank),
        Rank("percent_rank", SqlType.Double,
            static (call, all) => SqlValue.Double(all.Count(one => OrderOf(one, call) < 0) / Math.Max(all.Length, 1.0))),
        Rank("cume_dist", SqlType.Double,
            static (call, all) => SqlValue.Double((1 + all.Count(one => OrderOf(one, call) <= 0)) / (all.Length + 1.0))),
    ];

    public static ScalarFunction? Find(string name) => Array.Find(s_all, function => function.Name == name);

    /// <summary>Tells whether the function ranks a further value. Its last arguments are true for DESC and for NULLS FIRST.</summary>
    public static bool IsRank(ScalarFunction function) => function.Parameters[^1] == SqlType.Boolean;

    private static ScalarFunction Rank(string name, SqlType result, Func<Invocation, SqlValue[], SqlValue> body) => new(
        name, [SqlType.AnyArray, SqlType.AnyElement, SqlType.Boolean, SqlType.Boolean], result, Traits,
        _ => call => body(call, call[0].IsNull ? [] : call[0].AsArray));

    private static SqlValue DenseRank(Invocation call, SqlValue[] all) =>
        SqlValue.Int64(1 + all.Where((one, i) => OrderOf(one, call) < 0 && (i == 0 || Compare(all[i - 1], one, call) != 0)).Count());

    private static int OrderOf(SqlValue member, Invocation call) => Compare(member, call[1], call);

    private static int Compare(SqlValue left, SqlValue right, Invocation call) => left.IsNull || right.IsNull
        ? left.IsNull.CompareTo(right.IsNull) * (call[3].IsTrue ? -1 : 1)
        : Math.Sign(call.TypeOf(1).Behavior.Compare(left, right)) * (call[2].IsTrue ? -1 : 1);

    private static SqlValue Continuous(Invocation call)
    {
        if (FractionOf(call) is not { } fraction || ValuesOf(call) is not [_, ..] values)
        {
            return default;
        }

        var place = fraction * (values.Length - 1);
        var (low, high) = (values[(int)place].AsDouble, values[(int)Math.Ceiling(place)].AsDouble);
        return SqlValue.Double(double.IsInteger(place) ? low : low + ((place - (int)place) * (high - low)));
    }

    private static SqlValue Discrete(Invocation call) => FractionOf(call) is { } fraction && ValuesOf(call) is [_, ..] values
        ? values[Math.Max((int)Math.Ceiling(fraction * values.Length) - 1, 0)]
        : default;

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

    private static double? FractionOf(Invocation call) => call[1] switch
    {
        { IsNull: true } => null,
        { AsDouble: >= 0 and <= 1 and var fraction } => fraction,
        _ => throw new SqlException(SqlStates.NumericOutOfRange, "a percentile must be between 0 and 1"),
    };
}
