namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>The meaning of a name that both a variable and a column have.</summary>
internal enum VariableConflict
{
    Error,
    UseVariable,
    UseColumn,
}

/// <summary>The variables that a statement in a routine may use. Each is a parameter of the statement.</summary>
/// <param name="Paths">For each parameter, the result of <see cref="PathOf"/> for its name, such as that of <c>new.total</c>.</param>
/// <param name="Conflict">The rule for names that columns have too.</param>
internal sealed record VariableNames(ImmutableArray<string> Paths, VariableConflict Conflict)
{
    private readonly Dictionary<string, int> _positions =
        Paths.Index().ToDictionary(static path => path.Item, static path => path.Index, StringComparer.Ordinal);

    /// <summary>The type of a field that its record lacks. It is an error only if the name turns out to mean the variable.</summary>
    public static SqlType MissingField { get; } = new(TypeKind.Absent);

    /// <summary>The same for a field of a record that has no value yet.</summary>
    public static SqlType Unassigned => SqlType.Any;

    /// <summary>For each parameter, the first that has the same variable. GROUP BY must find a key under any of its names.</summary>
    public required ImmutableArray<int> Firsts { get; init; }

    /// <summary>Returns the parameter that a path means, or -1.</summary>
    public int IndexOf(string path) => _positions.TryGetValue(path, out var index) ? Firsts[index] : -1;

    public static string PathOf(IEnumerable<string> parts) => string.Join('\0', parts);

    /// <summary>Returns the name of a variable. The arguments of a routine also have the names $1, $2 and so on.</summary>
    public static string NameOf(Token token) => token.Kind == TokenKind.Parameter ? $"${token.Text}" : token.Text;
}
