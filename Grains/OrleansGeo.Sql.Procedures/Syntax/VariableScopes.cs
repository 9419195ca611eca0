namespace OrleansGeo.Sql.Procedures;

/// <summary>The blocks and loops around the parser, with their labels and variables.</summary>
internal sealed class VariableScopes
{
    private readonly List<Level> _levels = [];

    public VariableConflict Conflict { get; set; }

    public int SlotCount { get; private set; }

    public void Enter(string? label, bool isLoop = false) => _levels.Add(new(label, isLoop, new(StringComparer.Ordinal)));

    public void Leave() => _levels.RemoveAt(_levels.Count - 1);

    /// <summary>Returns a new variable, which no name means yet.</summary>
    public Variable Create(string name) => new(SlotCount++, name);

    /// <summary>Gives a variable a name in the innermost scope. Returns false if that has the name already.</summary>
    public bool TryAdd(string name, Variable variable) => _levels[^1].Variables.TryAdd(name, variable);

    /// <summary>Does both.</summary>
    public Variable Declare(string name, bool isConstant = false)
    {
        var variable = Create(name) with { IsConstant = isConstant };
        TryAdd(name, variable);
        return variable;
    }

    /// <summary>True if EXIT or CONTINUE has a target. The outermost scope has only the parameters.</summary>
    public bool CanExit(string? label, bool continues) =>
        _levels.FindLastIndex(one => label is null ? one.IsLoop : one.Label == label) is > 0 and var found
        && (_levels[found].IsLoop || !continues);

    /// <summary>Returns the variable or field that the parts of a name mean, or null.</summary>
    public Place? Find(ReadOnlySpan<string> parts)
    {
        for (var i = _levels.Count - 1; i >= 0; i--)
        {
            var (label, _, variables) = _levels[i];
            if (parts.Length is 2 or 3 && parts[0] == label && variables.TryGetValue(parts[1], out var labelled))
                return new(labelled, parts.Length == 3 ? parts[2] : null);
            if (parts.Length is 1 or 2 && variables.TryGetValue(parts[0], out var variable))
                return new(variable, parts.Length == 2 ? parts[1] : null);
        }

        return null;
    }

    /// <summary>Returns the names in a statement that may mean variables, by their paths.</summary>
    public OrderedDictionary<string, Place> FindUses(List<Token> tokens)
    {
        var uses = new OrderedDictionary<string, Place>(StringComparer.Ordinal);
        for (var i = 0; i < tokens.Count; i++)
        {
            var first = i;
            var parts = PartsAt(ahead => tokens[Math.Min(first + ahead, tokens.Count - 1)]);
            parts = tokens[i].Kind == TokenKind.Parameter ? parts[..1] : parts;
            if (Find(parts) is { } place)
                uses.TryAdd(VariableNames.PathOf(parts), place);
            i += Math.Max(0, 2 * (parts.Length - 1));
        }

        return uses;
    }

    /// <summary>Returns the parts of the name with which some tokens begin, which may be none.</summary>
    public static string[] PartsAt(Func<int, Token> peek)
    {
        const int PartsMax = 4;
        var parts = new List<string>();
        while (parts.Count < PartsMax && (parts.Count == 0 || peek((2 * parts.Count) - 1).Is("."))
            && peek(2 * parts.Count) is { Kind: TokenKind.Word or TokenKind.QuotedName or TokenKind.Parameter } part)
            parts.Add(VariableNames.NameOf(part));
        return [.. parts];
    }

    private sealed record Level(string? Label, bool IsLoop, Dictionary<string, Variable> Variables);
}
