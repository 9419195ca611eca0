namespace OrleansGeo.Expressions;

/// <summary>The operators and functions of numeric.</summary>
internal static class NumericFunctions
{
    /// <summary>A series costs about as much as reading this many bytes for each digit of its result.</summary>
    private const int SeriesWorkPerDigit = 1024;

    public static void AddTo(FunctionCatalog catalog)
    {
        var (numeric, integer) = (SqlType.Numeric, SqlType.Integer);
        catalog.Add("+", numeric, numeric, numeric, NumericArithmetic.Add);
        catalog.Add("-", numeric, numeric, numeric, NumericArithmetic.Subtract);
        catalog.Add("*", numeric, numeric, numeric, NumericArithmetic.Multiply);
        AddBinary(catalog, NumericArithmetic.Divide, "/");
        AddBinary(catalog, NumericArithmetic.Remainder, "%", "mod");
        AddBinary(catalog, NumericArithmetic.DivideWhole, "div");
        AddUnary(catalog, x => x, "+");
        AddUnary(catalog, x => x.Negate(), "-");
        AddUnary(catalog, x => x.Abs(), "abs", "@");
        AddUnary(catalog, x => x.IsNaN ? x : new(x.Sign, 0), "sign");
        AddUnary(catalog, x => x.Round(0), "round");
        AddUnary(catalog, x => x.Truncate(0), "trunc");
        AddUnary(catalog, x => ToWhole(x, direction: 1), "ceil", "ceiling");
        AddUnary(catalog, x => ToWhole(x, direction: -1), "floor");
        AddUnary(catalog, x => x.WithoutTrailingZeros(), "trim_scale");
        AddUnary(catalog, NumericPowers.Sqrt, "sqrt");
        catalog.Add("round", numeric, integer, numeric, (a, b) => a.AsNumeric.Round(ScaleOf(b)).ToValue());
        catalog.Add("trunc", numeric, integer, numeric, (a, b) => a.AsNumeric.Truncate(ScaleOf(b)).ToValue());
        catalog.Add("scale", numeric, integer, a => a.AsNumeric.IsFinite ? SqlValue.Int64(a.AsNumeric.Scale) : default);
        AddSeries(catalog, [numeric], call => NumericPowers.Exp(call[0].AsNumeric), "exp");
        AddSeries(catalog, [numeric], call => NumericPowers.Ln(call[0].AsNumeric), "ln");
        AddSeries(catalog, [numeric], call => NumericPowers.Log(new(10, 0), call[0].AsNumeric), "log", "log10");
        AddSeries(catalog, [numeric, numeric], call => NumericPowers.Log(call[0].AsNumeric, call[1].AsNumeric), "log");
        AddSeries(catalog, [numeric, numeric], call => NumericPowers.Power(call[0].AsNumeric, call[1].AsNumeric), "^", "power", "pow");
    }

    private static void AddUnary(FunctionCatalog catalog, Func<Numeric, Numeric> body, params ReadOnlySpan<string> names)
    {
        foreach (var name in names)
        {
            catalog.Add(name, SqlType.Numeric, SqlType.Numeric, a => body(a.AsNumeric).ToValue());
        }
    }

    private static void AddBinary(FunctionCatalog catalog, Func<Numeric, Numeric, Numeric> body, params ReadOnlySpan<string> names)
    {
        foreach (var name in names)
        {
            catalog.Add(name, SqlType.Numeric, SqlType.Numeric, SqlType.Numeric, (a, b) => body(a.AsNumeric, b.AsNumeric).ToValue());
        }
    }

    private static void AddSeries(
        FunctionCatalog catalog, ImmutableArray<SqlType> parameters, Func<Invocation, Numeric> body, params ReadOnlySpan<string> names)
    {
        foreach (var name in names)
        {
            catalog.Add(name, parameters, SqlType.Numeric, call =>
            {
                var result = body(call);
                call.Context.Spend(SeriesWorkPerDigit * (result.Scale + (result.Unscaled.GetBitLength() / 3)));
                return result.ToValue();
            });
        }
    }

    private static int ScaleOf(SqlValue value) => (int)Math.Clamp(value.AsInt64, -Numeric.IntegerDigitsMax - 1, Numeric.ScaleMax);

    private static Numeric ToWhole(Numeric x, int direction) =>
        x.Sign == direction && !x.IsWhole ? new(x.Truncate(0).Unscaled + direction, 0) : x.Truncate(0);
}
