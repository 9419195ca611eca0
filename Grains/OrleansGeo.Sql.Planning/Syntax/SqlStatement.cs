namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>One statement of a text. All offsets, also those of errors, count UTF-16 units from the start of the whole text.</summary>
/// <param name="Offset">The index of the statement's first character.</param>
/// <param name="Length">The length without the semicolon.</param>
internal abstract record SqlStatement(int Offset, int Length)
{
    /// <summary>The notices of the parser, for names that it has truncated.</summary>
    public ImmutableArray<string> Notices { get; init; } = [];

    /// <summary>The name under which its executions are counted; null if they are not. The parser does not set it.</summary>
    public StatementFingerprint? Fingerprint { get; init; }
}

/// <summary>SELECT, VALUES, TABLE, WITH, or a statement that writes rows.</summary>
internal sealed record QueryStatement(QuerySyntax Query, int Offset, int Length) : SqlStatement(Offset, Length)
{
    /// <summary>Null unless the statement is a COPY.</summary>
    public CopySyntax? Copy { get; init; }

    /// <summary>Null unless the statement is a DECLARE.</summary>
    public CursorSyntax? Cursor { get; init; }

    /// <summary>The argument of AS OF SYSTEM TIME. Only the first SELECT of the main query may have one, and it holds for all.</summary>
    public ExpressionSyntax? AsOfSystemTime => FirstOperand(Query) is SelectSyntax select ? select.AsOfSystemTime : null;

    /// <summary>The parts that write, in the order of the text: those of the outermost WITH clause, and the statement itself.</summary>
    public ImmutableArray<WriteSyntax> Writes =>
        [.. (Query.With?.Tables ?? []).Select(table => table.Query).Append(Query).OfType<WriteSyntax>()];

    /// <summary>The functions and procedures in the text whose names are not built in.</summary>
    public ImmutableArray<RoutineName> Calls { get; init; } = [];

    /// <summary>Null unless the statement is part of a routine.</summary>
    public VariableNames? Variables { get; init; }

    /// <summary>Which of nextval, setval, currval and lastval the text calls.</summary>
    public ImmutableArray<string> SequenceCalls { get; init; } = [];

    /// <summary>The first table that the text writes, or null.</summary>
    public TableSyntax? FirstWritten => Writes.FirstOrDefault()?.Table;

    private static QuerySyntax FirstOperand(QuerySyntax query) => query is SetOperationSyntax set ? FirstOperand(set.Operands[0]) : query;
}

internal sealed record ExplainStatement(QueryStatement Statement, ExplainOptions Options, int Offset, int Length)
    : SqlStatement(Offset, Length)
{
    public bool Analyze => Options.Analyze;
}

/// <summary>The options of EXPLAIN.</summary>
internal sealed record ExplainOptions
{
    /// <summary>Whether the statement is executed.</summary>
    public bool Analyze { get; init; }

    public bool IsJson { get; init; }

    /// <summary>COSTS.</summary>
    public bool ShowsEstimates { get; init; } = true;

    /// <summary>TIMING.</summary>
    public bool ShowsTimes { get; init; } = true;
}
