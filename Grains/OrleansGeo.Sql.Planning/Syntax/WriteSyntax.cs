namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>A statement that writes. It counts as a query with the rows of RETURNING, so it can have a WITH clause and be in one.</summary>
internal abstract record WriteSyntax(TableSyntax Table, int Offset) : QuerySyntax(Offset)
{
    public ImmutableArray<SelectItemSyntax> Returning { get; init; } = [];
}

internal enum Overriding
{
    Nothing,
    SystemValue,
    UserValue,
}

/// <summary>INSERT or UPSERT.</summary>
/// <param name="Source">Null for DEFAULT VALUES.</param>
internal sealed record InsertSyntax(TableSyntax Table, ImmutableArray<TargetSyntax> Columns, QuerySyntax? Source, int Offset)
    : WriteSyntax(Table, Offset)
{
    public Overriding Overriding { get; init; }

    public ConflictSyntax? OnConflict { get; init; }

    /// <summary>Whether this is CockroachDB's UPSERT, which updates the row that has the same primary key.</summary>
    public bool IsUpsert { get; init; }
}

/// <summary>ON CONFLICT. It has keys, a constraint, or neither. DO NOTHING has no assignments.</summary>
internal sealed record ConflictSyntax(int Offset)
{
    public ImmutableArray<ExpressionSyntax> Keys { get; init; } = [];

    /// <summary>The condition after the keys, which selects partial indexes.</summary>
    public ExpressionSyntax? IndexCondition { get; init; }

    public Identifier? Constraint { get; init; }

    public ImmutableArray<AssignmentSyntax> Assignments { get; init; } = [];

    public ExpressionSyntax? Where { get; init; }
}

internal sealed record UpdateSyntax(
    TableSyntax Table, ImmutableArray<AssignmentSyntax> Assignments, FromSyntax? From, ExpressionSyntax? Where, int Offset)
    : WriteSyntax(Table, Offset);

internal sealed record DeleteSyntax(TableSyntax Table, FromSyntax? Using, ExpressionSyntax? Where, int Offset) : WriteSyntax(Table, Offset);

internal sealed record TruncateSyntax(ImmutableArray<TableSyntax> Tables, bool RestartsIdentity, bool Cascades, int Offset)
    : WriteSyntax(Tables[0], Offset)
{
    /// <summary>True if it executes ON COMMIT DELETE ROWS.</summary>
    public bool SkipsTriggers { get; init; }
}

/// <summary>SET CONSTRAINTS. It counts as a query without rows, because it acts on the transaction, wherever that runs.</summary>
/// <param name="Names">The constraints; empty for all.</param>
internal sealed record SetConstraintsSyntax(ImmutableArray<TableSyntax> Names, bool IsDeferred, int Offset) : QuerySyntax(Offset);

/// <summary>A column that gets a value.</summary>
/// <param name="HasField">Whether a dot and another name follow, as if the column were of a composite type.</param>
internal readonly record struct TargetSyntax(Identifier Name, bool HasField);

/// <summary>The new value of a column in <c>SET column[index] = element</c>.</summary>
internal sealed record ElementAssignmentSyntax(ImmutableArray<ExpressionSyntax> Path, ExpressionSyntax Element, int Offset)
    : ExpressionSyntax(Offset);

/// <summary>An item of SET.</summary>
/// <param name="IsRow">Whether the columns are in parentheses, so that the value must be a row.</param>
internal sealed record AssignmentSyntax(ImmutableArray<TargetSyntax> Columns, bool IsRow, ExpressionSyntax Value);

/// <summary>The keyword DEFAULT in the place of a value.</summary>
internal sealed record DefaultSyntax(int Offset) : ExpressionSyntax(Offset);
