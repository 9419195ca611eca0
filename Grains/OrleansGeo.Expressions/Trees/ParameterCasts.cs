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

    private readonly List<(int Index, SqlType Type)> _casts = [];

    /// <summary>Returns the parameter that has the value of another in a type without modifiers.</summary>
    public Parameter Add(Parameter unknown, SqlType type)
    {
        if (!_casts.Contains((unknown.Index, type)))
        {
            _casts.Add((unknown.Index, type));
        }

        return new(given + _casts.IndexOf((unknown.Index, type)), type);
    }

    /// <summary>False if a text may be a number with an exponent, name a time zone, or be nested: all are much work to read.</summary>
    public static bool IsCheap(Datum value, SqlType type) => value.Type != DatumType.String
        || type is { IsString: true } or { IsInteger: true } or { IsFloat: true }
            or { Kind: TypeKind.Uuid or TypeKind.Boolean or TypeKind.Unknown }
        || !value.AsString().AsSpan().ContainsAnyExcept(s_plainChars);

    public bool AreCheap(ImmutableArray<Datum> values) => _casts.TrueForAll(cast => IsCheap(values[cast.Index], cast.Type));

    /// <summary>Returns the given values, and then the further ones.</summary>
    /// <exception cref="SqlException">A text is not a value of its type.</exception>
    public SqlValue[] Apply(EvaluationContext context) =>
        [.. context.Parameters, .. _casts.Select(cast => Constant.OfParameter(cast.Index, context).ReadAs(cast.Type, context))];
}
