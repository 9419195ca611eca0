using System.Buffers;

namespace OrleansGeo.Expressions;

/// <summary>
/// The types that the places of a statement give to its parameters of the type unknown. Each such use becomes a further parameter, which
/// is read from the text at each execution. So the plan holds for all values.
/// </summary>
/// <param name="given">The number of parameters of the statement.</param>
internal sealed class ParameterCasts(int given)
{
    private static readonly SearchValues<char> s_plainChars = SearchValues.Create("0123456789+-.: TZ");

    private readonly OrderedDictionary<(int Index, SqlType Type), Parameter> _casts = [];
    private readonly List<Evaluator> _checks = [];
    private bool _padsText;

    /// <summary>Returns the parameter that has the value of another in a type without modifiers.</summary>
    public Parameter Add(Parameter unknown, SqlType type)
    {
        _casts.TryAdd((unknown.Index, type), new(given + _casts.Count, type));
        return _casts[(unknown.Index, type)];
    }

    /// <summary>Returns the index of the parameter of the statement from which a parameter has its value.</summary>
    public int OriginOf(int index) => index < given ? index : _casts.GetAt(index - given).Key.Index;

    /// <summary>Lets <see cref="Apply"/> fail if a cast of a parameter does. A cast has no state, so executions can share it.</summary>
    public void AddCheck(Cast ofParameter)
    {
        _checks.Add(ExpressionCompiler.Compile(ofParameter, static _ => -1));
        _padsText |= (ofParameter.Type.Element ?? ofParameter.Type).Kind == TypeKind.Char;
    }

    /// <summary>False if a text may be a number with an exponent, name a time zone, or be nested: all are much work to read.</summary>
    public static bool IsCheap(string text, SqlType type) =>
        type is { IsString: true } or { IsInteger: true } or { IsFloat: true }
            or { Kind: TypeKind.Uuid or TypeKind.Boolean or TypeKind.Unknown or TypeKind.Enum }
        || !text.AsSpan().ContainsAnyExcept(s_plainChars);

    /// <summary>True if <see cref="Apply"/> is little work for these values, provided that they are small.</summary>
    public bool AreCheap(IReadOnlyList<SqlValue> values)
    {
        foreach (var ((index, type), _) in _casts)
        {
            if (!values[index].IsNull && !IsCheap(values[index].AsText, type))
            {
                return false;
            }
        }

        return !_padsText;
    }

    /// <summary>Adds the further values to the parameters of a context.</summary>
    /// <exception cref="SqlException">A text is not a value of its type, or a check fails.</exception>
    public void Apply(EvaluationContext context)
    {
        context.Parameters = _casts.Count == 0 ? context.Parameters : WithCasts(context);
        foreach (var check in _checks)
        {
            check([], context);
        }
    }

    private SqlValue[] WithCasts(EvaluationContext context)
    {
        var values = new SqlValue[given + _casts.Count];
        for (var i = 0; i < given; i++)
        {
            values[i] = context.Parameters[i];
        }

        foreach (var ((index, type), added) in _casts)
        {
            values[added.Index] = Constant.OfParameter(index, context).ReadAs(type, context);
        }

        return values;
    }
}
