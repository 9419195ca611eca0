namespace OrleansGeo.Files;

/// <summary>Why a line is neither the header nor a row.</summary>
internal enum SkipReason
{
    /// <summary>It is above the header.</summary>
    Title,

    /// <summary>It has no value.</summary>
    Empty,

    /// <summary>It begins with the text of the option <c>comment</c>.</summary>
    Comment,

    /// <summary>It underlines the header, or marks the end of a dump.</summary>
    Rule,

    /// <summary>It has the sums of other rows.</summary>
    Totals,

    /// <summary>It is below the line of the option <c>lastLine</c>.</summary>
    Footer,
}

/// <summary>The lines of a file that are left out for one reason.</summary>
internal readonly record struct SkippedLines(SkipReason Reason, long Count, long FirstLine)
{
    /// <summary>The reason, as reports name it.</summary>
    public string Word => Reason.ToString().ToLowerInvariant();
}
