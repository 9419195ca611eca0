namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>
/// Limits the height of the tree that the parser builds. The depth of the parser's recursion is not enough: a loop builds
/// <c>a + b + c</c>, and each operator moves all earlier operands one level down.
/// </summary>
internal sealed class Nesting
{
    private int _depth;

    // The level of the lowest node below the current one.
    private int _lowest;

    /// <summary>Begins a child of the current node. The result is for <see cref="Leave"/>.</summary>
    public int Enter(int offset)
    {
        var lowest = _lowest;
        _lowest = _depth++;
        Wrap(offset);
        return lowest;
    }

    /// <summary>Counts a new node above everything that was parsed since <see cref="Enter"/>.</summary>
    public void Wrap(int offset)
    {
        if (++_lowest > SyntaxLimits.NestingMax)
            throw new SqlException(SqlStates.TooComplex, $"the statement nests more than {SyntaxLimits.NestingMax} levels", offset);
    }

    public void Leave(int entered)
    {
        _depth--;
        _lowest = Math.Max(_lowest, entered);
    }
}
