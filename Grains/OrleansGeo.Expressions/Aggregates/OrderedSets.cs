namespace OrleansGeo.Expressions;

/// <summary>Percentiles and the most frequent value. Each function takes the sorted values of a group as an array.</summary>
internal static class OrderedSets
{
    private const FunctionTraits Traits = FunctionTraits.AcceptsNulls | FunctionTraits.SinceThird;

    private static readonly ScalarFunction[] s_all =
    [
        new("percentile_cont", [SqlType.AnyArray, SqlType.Double], SqlType.Double, Traits, static _ => Continuous),
        new("percentile_disc", [SqlType.AnyArray, SqlType.Double], SqlType.AnyElement, Traits, static _ => Discrete),
        new("mode", [SqlType.AnyArray], SqlType.AnyElement, Traits, static _ => Mode),
    ];

    public static ScalarFunction? Find(string name) => Array.Find(s_all, function => function.Name == name);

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
