namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>The direction and the options of a COPY.</summary>
internal sealed record CopySyntax(bool IsFrom, CopyOptions Options)
{
    /// <summary>FORCE_QUOTE with a star.</summary>
    public bool QuotesAll { get; init; }

    public ImmutableArray<Identifier> ForceQuote { get; init; } = [];

    public ImmutableArray<Identifier> ForceNotNull { get; init; } = [];

    public ImmutableArray<Identifier> ForceNull { get; init; } = [];
}

/// <summary>The rows that the client sends for a COPY FROM. They are the source of an INSERT.</summary>
internal sealed record CopyDataSyntax(CopySyntax Copy, int Offset) : QuerySyntax(Offset);

/// <summary>The rows of a table, for a COPY TO.</summary>
internal sealed record CopyTableSyntax(TableSyntax Table, ImmutableArray<Identifier> Columns, int Offset) : QuerySyntax(Offset);
