namespace OrleansGeo.Expressions;

/// <summary>Arithmetic on real and double precision. Finite operands never give an infinite result; they fail.</summary>
internal static class FloatFunctions
{
    private const double RadiansPerDegree = Math.PI / 180;

    private static FloatBehavior Wide => FloatBehavior.Of(SqlType.Double);

    public static void AddTo(FunctionCatalog catalog)
    {
        SqlType[] types = [SqlType.Real, SqlType.Double];
        foreach (var left in types)
        {
            catalog.Add("+", left, left, a => a);
            catalog.Add("-", left, left, a => SqlValue.Double(-a.AsDouble));
            catalog.Add("@", left, left, a => SqlValue.Double(Math.Abs(a.AsDouble)));
            catalog.Add("abs", left, left, a => SqlValue.Double(Math.Abs(a.AsDouble)));
            foreach (var right in types)
            {
                AddArithmetic(catalog, left, right);
            }
        }

        AddUnary(catalog, Math.Round, "round");
        AddUnary(catalog, Math.Truncate, "trunc");
        catalog.AddUnsupported("trunc", new SqlType(TypeKind.Absent));
        AddUnary(catalog, Math.Ceiling, "ceil", "ceiling");
        AddUnary(catalog, Math.Floor, "floor");
        AddUnary(catalog, x => x > 0 ? 1 : x < 0 ? -1 : 0, "sign");
        AddUnary(catalog, Sqrt, "sqrt", "|/");
        AddUnary(catalog, Math.Cbrt, "cbrt", "||/");
        AddUnary(catalog, x => Wide.Checked(Math.Exp(x), double.IsInfinity(x), double.IsInfinity(x)).AsDouble, "exp");
        AddUnary(catalog, x => Math.Log(Positive(x)), "ln");
        AddUnary(catalog, x => Math.Log10(Positive(x)), "log", "log10");
        AddUnary(catalog, x => Wide.Checked(x * RadiansPerDegree, double.IsInfinity(x), x == 0).AsDouble, "radians");
        AddUnary(catalog, x => Wide.Checked(x / RadiansPerDegree, double.IsInfinity(x), x == 0).AsDouble, "degrees");
        AddUnary(catalog, x => Math.Sin(AtMost(x, double.MaxValue)), "sin");
        AddUnary(catalog, x => Math.Cos(AtMost(x, double.MaxValue)), "cos");
        AddUnary(catalog, x => Math.Tan(AtMost(x, double.MaxValue)), "tan");
        AddUnary(catalog, x => Math.Asin(AtMost(x, 1)), "asin");
        AddUnary(catalog, x => Math.Acos(AtMost(x, 1)), "acos");
        AddUnary(catalog, Math.Atan, "atan");
        catalog.Add("atan2", SqlType.Double, SqlType.Double, SqlType.Double, (a, b) => SqlValue.Double(Math.Atan2(a.AsDouble, b.AsDouble)));
        catalog.Add("pi", [], SqlType.Double, _ => SqlValue.Double(Math.PI));
        foreach (var name in new[] { "^", "power", "pow" })
        {
            catalog.Add(name, SqlType.Double, SqlType.Double, SqlType.Double, (a, b) => Power(a.AsDouble, b.AsDouble));
        }
    }

    public static SqlValue Add(FloatBehavior width, SqlValue a, SqlValue b) =>
        width.Checked(a.AsDouble + b.AsDouble, HasInfinity(a, b), mayBeZero: true);

    /// <summary>A double has more than twice the digits of a real, so computing a real through it rounds correctly.</summary>
    private static void AddArithmetic(FunctionCatalog catalog, SqlType left, SqlType right)
    {
        var result = left == right ? left : SqlType.Double;
        var width = FloatBehavior.Of(result);
        catalog.Add("+", left, right, result, (a, b) => Add(width, a, b));
        catalog.Add("-", left, right, result, (a, b) => width.Checked(a.AsDouble - b.AsDouble, HasInfinity(a, b), mayBeZero: true));
        catalog.Add("*", left, right, result, (a, b) =>
            width.Checked(a.AsDouble * b.AsDouble, HasInfinity(a, b), a.AsDouble == 0 || b.AsDouble == 0));
        catalog.Add("/", left, right, result, (a, b) =>
        {
            NumericArithmetic.CheckDivisor(b.AsDouble == 0 && !double.IsNaN(a.AsDouble));

            return width.Checked(a.AsDouble / b.AsDouble, HasInfinity(a, b), a.AsDouble == 0 || double.IsInfinity(b.AsDouble));
        });
    }

    private static void AddUnary(FunctionCatalog catalog, Func<double, double> body, params ReadOnlySpan<string> names)
    {
        foreach (var name in names)
        {
            catalog.Add(name, SqlType.Double, SqlType.Double, a => SqlValue.Double(body(a.AsDouble)));
        }
    }

    private static SqlValue Power(double x, double y)
    {
        if (double.IsNaN(x) || double.IsNaN(y))
        {
            return SqlValue.Double(x == 1 || y == 0 ? 1 : double.NaN);
        }

        NumericPowers.CheckPower(Math.Sign(x), Math.Sign(y), Math.Floor(y) == y);
        var hasInfinity = double.IsInfinity(x) || double.IsInfinity(y);
        return Wide.Checked(Math.Pow(x, y), hasInfinity, hasInfinity || x == 0);
    }

    private static bool HasInfinity(SqlValue a, SqlValue b) => double.IsInfinity(a.AsDouble) || double.IsInfinity(b.AsDouble);

    private static double Positive(double x)
    {
        NumericPowers.CheckLogarithm(double.IsNaN(x) ? 1 : Math.Sign(x));
        return x;
    }

    private static double Sqrt(double x)
    {
        NumericPowers.CheckRoot(x < 0);

        return Math.Sqrt(x);
    }

    public static double AtMost(double x, double magnitude)
    {
        CheckInput(double.IsNaN(x) || Math.Abs(x) <= magnitude);

        return x;
    }

    public static void CheckInput(bool isInRange) => SqlException.ThrowIf(!isInRange, SqlStates.NumericOutOfRange, "input is out of range");
}
