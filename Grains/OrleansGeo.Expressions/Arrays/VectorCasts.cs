namespace OrleansGeo.Expressions;

/// <summary>
/// In PostgreSQL, a vector such as <c>indkey</c> still begins at 0 after a cast to an array. Here the type has the lower bound, so an
/// expression that depends on positions must read the vector itself.
/// </summary>
internal static class VectorCasts
{
    /// <summary>Returns the vector from which an array was cast, or else the array.</summary>
    /// <exception cref="SqlException">The cast converts the elements.</exception>
    public static Expression KeepBounds(Expression array)
    {
        var source = array;
        while (source is Cast { Type.Element: not null, Operand.Type.Element: not null } cast)
        {
            source = cast.Operand;
        }

        if (!source.Type.IsVector || array.Type.IsVector)
        {
            return array;
        }

        if (source.Type.Element != array.Type.Element)
        {
            throw SqlException.Unsupported($"a position in {source.Type.Name} after a cast to {array.Type.Name}");
        }

        return source;
    }

    /// <summary>Does the same for the first argument of a function that returns positions.</summary>
    public static ImmutableArray<Expression> KeepBounds(string function, ImmutableArray<Expression> arguments) =>
        function is "array_lower" or "array_upper" or "array_dims" or "array_position" or "array_positions" or "generate_subscripts"
            ? arguments.SetItem(0, KeepBounds(arguments[0]))
            : arguments;
}
