namespace OrleansGeo.Expressions;

/// <summary>The regular expressions that a statement has compiled lately. One thread at a time may use it.</summary>
internal sealed class RegexCache
{
    private const int PatternsMax = 16;

    private readonly Dictionary<(string Text, RegexFlags Flags, Collation? Collation), RegexPattern> _patterns = [];

    /// <summary>Returns the pattern in the second argument of a call.</summary>
    public RegexPattern PatternOf(Invocation call, RegexFlags flags)
    {
        var key = (Text: call[1].AsText, flags, call.TypeOf(0).Collation);
        if (_patterns.TryGetValue(key, out var pattern))
        {
            return pattern;
        }

        if (_patterns.Count == PatternsMax)
        {
            _patterns.Clear();
        }

        return _patterns[key] = new(key.Text, flags, key.Collation);
    }
}
