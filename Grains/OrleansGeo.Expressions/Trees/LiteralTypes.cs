namespace OrleansGeo.Expressions;

/// <summary>The types as which the binder has read the quoted literals of one text.</summary>
internal sealed class LiteralTypes
{
    // Equal constants can stand in several places.
    private readonly Dictionary<Constant, int> _offsets = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<int, List<SqlType>> _types = [];

    /// <summary>Returns the types of the literals that a function binds with a context.</summary>
    public static LiteralTypes Of(EvaluationContext context, Action bind)
    {
        var types = context.Literals = new();
        try
        {
            bind();
            return types;
        }
        finally
        {
            context.Literals = null;
        }
    }

    public void NotePlace(Constant literal, int offset) => _offsets[literal] = offset;

    /// <summary>Ignores a literal without a place, which is from another text.</summary>
    public void NoteType(Constant literal, SqlType type)
    {
        if (_offsets.TryGetValue(literal, out var offset))
        {
            _types[offset] = [.. At(offset).Union([type.Plain])];
        }
    }

    /// <summary>Returns the plain types of the literal at an offset. It can have several, as in <c>'a' IN (x, y)</c>, or none.</summary>
    public List<SqlType> At(int offset) => _types.GetValueOrDefault(offset) ?? [];
}
