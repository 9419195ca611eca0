namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>The name and the options of a DECLARE.</summary>
internal sealed record CursorSyntax(string Name)
{
    public const string Tag = "DECLARE CURSOR";

    /// <summary>True if a FETCH in a simple query returns the binary format.</summary>
    public bool IsBinary { get; init; }

    public bool CanScroll { get; init; }

    /// <summary>True for WITH HOLD.</summary>
    public bool IsHoldable { get; init; }
}

/// <summary>The meaning of the count of a FETCH or MOVE.</summary>
internal enum FetchDirection
{
    Forward,
    Backward,
    Absolute,
    Relative,
}
