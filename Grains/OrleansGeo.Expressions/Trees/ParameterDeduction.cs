namespace OrleansGeo.Expressions;

/// <summary>
/// Gives each parameter without a declared type one type, as PostgreSQL does: that of the first place which needs one. All uses that are
/// bound afterwards have this type.
/// </summary>
/// <param name="count">The number of parameters of the statement.</param>
internal sealed class ParameterDeduction(int count)
{
    private readonly SqlType?[] _types = new SqlType?[count];

    /// <summary>The type of each parameter, or null if no place has needed one so far.</summary>
    public IReadOnlyList<SqlType?> Types => _types;

    /// <summary>Whether two places have needed different types. PostgreSQL refuses every such statement.</summary>
    public bool HasConflict { get; private set; }

    /// <summary>Notes that a use which had no type yet gets one, without modifiers.</summary>
    /// <exception cref="SqlException">The parameter has another type already, which could change its value.</exception>
    public void Add(int index, SqlType type)
    {
        var first = _types[index] ??= type;
        if (first == type)
        {
            return;
        }

        HasConflict = true;
        if (!KeepsValues(first, type))
        {
            throw new SqlException(
                SqlStates.AmbiguousParameter, $"inconsistent types deduced for parameter ${index + 1}: {first.Name} versus {type.Name}");
        }
    }

    // Whether a text that is read as the first type and then converted gives what it gives when it is read as the second.
    private static bool KeepsValues(SqlType first, SqlType second) =>
        (first.Kind is TypeKind.Text or TypeKind.VarChar && second.IsString)
        || (first.IsInteger && (second.IsInteger || second.IsFloat || second.Kind == TypeKind.Numeric));
}
