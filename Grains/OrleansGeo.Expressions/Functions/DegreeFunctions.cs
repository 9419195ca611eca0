namespace OrleansGeo.Expressions;

/// <summary>Trigonometry in degrees. As in PostgreSQL, results are scaled so that those of 30, 45, 60 and 90 degrees are exact.</summary>
internal static class DegreeFunctions
{
    private const double RadiansPerDegree = Math.PI / 180;

    public static void AddTo(FunctionCatalog catalog)
    {
        var wide = SqlType.Double;
        (string Name, double InputMax, Func<double, double> Compute)[] forms =
        [
            ("sind", double.MaxValue, static x => OnCircle(x).Sine),
            ("cosd", double.MaxValue, static x => OnCircle(x).Cosine),
            ("tand", double.MaxValue, static x => Ratio(OnCircle(x).Sine, OnCircle(x).Cosine, OnCircle(45).Sine / OnCircle(45).Cosine)),
            ("cotd", double.MaxValue, static x => Ratio(OnCircle(x).Cosine, OnCircle(x).Sine, OnCircle(45).Cosine / OnCircle(45).Sine)),
            ("asind", 1, static x => x < 0 ? -ArcSine(-x) : ArcSine(x)),
            ("acosd", 1, static x => x < 0 ? 90 + ArcSine(-x) : ArcCosine(x)),
            ("atand", double.PositiveInfinity, static x => Math.Atan(x) / Math.Atan(1) * 45),
        ];
        foreach (var (name, inputMax, compute) in forms)
        {
            catalog.Add(name, [wide], wide,
                call => SqlValue.Double(compute(FloatFunctions.AtMost(call[0].AsDouble, inputMax))));
        }

        catalog.Add("atan2d", [wide, wide], wide,
            static call => SqlValue.Double(Math.Atan2(call[0].AsDouble, call[1].AsDouble) / Math.Atan(1) * 45));
    }

    // The angle is mirrored into the first quadrant.
    private static (double Sine, double Cosine) OnCircle(double degrees) => (degrees % 360) switch
    {
        < 0 and var angle => Mirror(OnCircle(-angle), sine: -1, cosine: 1),
        > 180 and var angle => Mirror(OnCircle(360 - angle), sine: -1, cosine: 1),
        > 90 and var angle => Mirror(OnCircle(180 - angle), sine: 1, cosine: -1),
        var x => (x <= 30 ? SineUpTo30(x) : CosineUpTo60(90 - x), x <= 60 ? CosineUpTo60(x) : SineUpTo30(90 - x)),
    };

    private static (double Sine, double Cosine) Mirror((double Sine, double Cosine) point, int sine, int cosine) =>
        (sine * point.Sine, cosine * point.Cosine);

    private static double SineUpTo30(double angle) => Math.Sin(angle * RadiansPerDegree) / Math.Sin(30 * RadiansPerDegree) / 2;

    private static double CosineUpTo60(double angle) =>
        1 - ((1 - Math.Cos(angle * RadiansPerDegree)) / (1 - Math.Cos(60 * RadiansPerDegree)) / 2);

    // The result is never -0.
    private static double Ratio(double dividend, double divisor, double at45) => dividend == 0 ? 0 : dividend / divisor / at45;

    private static double ArcSine(double x) => x > 0.5 ? 90 - ArcCosine(x) : Math.Asin(x) / Math.Asin(0.5) * 30;

    private static double ArcCosine(double x) => x > 0.5 ? Math.Acos(x) / Math.Acos(0.5) * 60 : 90 - ArcSine(x);
}
