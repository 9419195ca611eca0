namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>The unit of the offsets of a frame.</summary>
internal enum FrameUnit
{
    /// <summary>The value of the sort key.</summary>
    Range,
    Rows,

    /// <summary>Groups of peers, which are the rows with equal sort keys.</summary>
    Groups,
}

/// <summary>In ascending order. The end of a frame is never of an earlier kind than its start.</summary>
internal enum FrameBound
{
    UnboundedPreceding,
    Preceding,
    CurrentRow,
    Following,
    UnboundedFollowing,
}

internal enum FrameExclusion
{
    NoOthers,
    CurrentRow,
    Group,
    Ties,
}

/// <summary>The rows of a partition that a window function sees, without the values of the offsets.</summary>
internal sealed record WindowFrame(FrameUnit Unit, FrameBound Start, FrameBound End, FrameExclusion Exclusion)
{
    public static WindowFrame Default { get; } =
        new(FrameUnit.Range, FrameBound.UnboundedPreceding, FrameBound.CurrentRow, FrameExclusion.NoOthers);
}

/// <summary>A frame as it was written. Only the bounds PRECEDING and FOLLOWING have an offset.</summary>
internal sealed record FrameSyntax(WindowFrame Frame, ExpressionSyntax? StartOffset, ExpressionSyntax? EndOffset);
