namespace OrleansGeo.Expressions;

/// <summary>The function make_interval. Each of its parameters has a name, and the default 0.</summary>
internal static class MakeInterval
{
    public const string Name = "make_interval";

    public static ImmutableArray<string> Parameters { get; } = ["years", "months", "weeks", "days", "hours", "mins", "secs"];

    public static void AddTo(FunctionCatalog catalog)
    {
        ImmutableArray<SqlType> types = [.. Enumerable.Repeat(SqlType.Integer, Parameters.Length - 1), SqlType.Double];
        for (var count = 0; count <= types.Length; count++)
        {
            catalog.Add(Name, types[..count], SqlType.Interval, Create);
        }
    }

    private static SqlValue Create(Invocation call)
    {
        var minutes = (60 * At(4)) + At(5);
        var seconds = new Interval(0, 0, Calendar.Second).Multiply(call.Count == Parameters.Length ? call[^1].AsDouble : 0);
        return Interval.Checked((12 * At(0)) + At(1), (7 * At(2)) + At(3), minutes * 60 * Calendar.Second).Add(seconds).ToValue();

        Int128 At(int index) => index < call.Count ? call[index].AsInt64 : 0;
    }
}
