namespace OrleansGeo.Sql.Planning.Estimating;

/// <summary>
/// The numbers of rows that depend on the parameters of a plan. Values for which all of them have the same order of magnitude are of one
/// class, and can share a plan. Finding the class takes a few binary searches.
/// </summary>
internal sealed class ParameterProbes
{
    private const int ProbesMax = 15;
    private const int BitsPerProbe = 4;

    // Fewer rows than this cost less than the call that reads them.
    private const double FewRows = 16;

    private readonly OrderedDictionary<object, Func<EvaluationContext, double>> _probes = [];

    public bool IsEmpty => _probes.Count == 0;

    /// <summary>Adds a probe, unless it has one for the subject. False if the values are too much work for each execution.</summary>
    public bool TryAdd(object subject, IEnumerable<Expression> values, Func<EvaluationContext, double> rows) =>
        _probes.ContainsKey(subject) || (_probes.Count < ProbesMax && values.All(IsCheap) && _probes.TryAdd(subject, rows));

    /// <summary>Returns the class of the parameters of a context. It is never zero. Only one thread may call it at a time.</summary>
    public long ClassOf(EvaluationContext context)
    {
        var result = 1L;
        try
        {
            for (var i = 0; i < _probes.Count; i++)
            {
                var magnitude = Math.Ceiling(Math.Log(Math.Max(_probes.GetAt(i).Value(context) / FewRows, 1), newBase: 4));
                result = (result << BitsPerProbe) | (long)Math.Min(magnitude, (1 << BitsPerProbe) - 1);
            }
        }
        catch (SqlException)
        {
            // The statement reports the error if it needs the value.
            return -1;
        }

        return result;
    }

    private static bool IsCheap(Expression value) => value switch
    {
        Constant or Parameter => true,
        Cast cast => cast.Type.IsString == cast.Operand.Type.IsString && cast.Type is { HasModifiers: false, Element: null }
            && IsCheap(cast.Operand),
        Call { Function.Name: "+" or "-" or "now" } call => call.Type.Kind != TypeKind.Numeric && !call.Type.IsJson
            && call.Arguments.All(IsCheap),
        _ => false,
    };
}
