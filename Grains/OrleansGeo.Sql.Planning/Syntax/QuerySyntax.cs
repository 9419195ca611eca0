using OrleansGeo.Primitives;

namespace OrleansGeo.Sql.Planning.Syntax;

/// <summary>A query as it was written. As in PostgreSQL, the clauses after a query in parentheses belong to that query.</summary>
internal abstract record QuerySyntax(int Offset)
{
    public WithSyntax? With { get; init; }

    public ImmutableArray<OrderSyntax> OrderBy { get; init; } = [];

    public ExpressionSyntax? Limit { get; init; }

    /// <summary>The argument of OFFSET.</summary>
    public ExpressionSyntax? Skip { get; init; }

    public ImmutableArray<LockSyntax> Locks { get; init; } = [];

    /// <summary>Null unless it stands for a CALL.</summary>
    public CallSyntax? Procedure =>
        this is SelectSyntax { From: FunctionTableSyntax { Functions: [{ Call: CallSyntax { IsOfProcedure: true } call }] } } ? call : null;
}

/// <summary>FOR UPDATE, FOR SHARE or one of their weaker forms, with the tables after OF.</summary>
internal sealed record LockSyntax(LockStrength Strength, ImmutableArray<Identifier> Tables, RowLocking Locking, int Offset)
{
    public string Name => Strength.Clause();
}

/// <summary>Whether rows are locked, and the reaction to the lock of another transaction. The highest value applies.</summary>
internal enum RowLocking
{
    None,
    Wait,
    SkipLocked,
    NoWait,
}

internal sealed record SelectSyntax(ImmutableArray<SelectItemSyntax> Items, int Offset) : QuerySyntax(Offset)
{
    public bool IsDistinct { get; init; }

    public ImmutableArray<ExpressionSyntax> DistinctOn { get; init; } = [];

    /// <summary>The FROM clause. Its commas are cross joins.</summary>
    public FromSyntax? From { get; init; }

    public ExpressionSyntax? AsOfSystemTime { get; init; }

    public ExpressionSyntax? Where { get; init; }

    /// <summary>ROLLUP, CUBE and GROUPING SETS are a <see cref="KeywordCallSyntax"/> with their last word.</summary>
    public ImmutableArray<ExpressionSyntax> GroupBy { get; init; } = [];

    public bool HasDistinctGroupingSets { get; init; }

    public ExpressionSyntax? Having { get; init; }

    public ImmutableArray<NamedWindowSyntax> Windows { get; init; } = [];
}

internal sealed record ValuesSyntax(ImmutableArray<ImmutableArray<ExpressionSyntax>> Rows, int Offset) : QuerySyntax(Offset);

internal enum SetForm
{
    Union,
    Intersect,
    Except,
}

/// <summary>A set operation. Only a union has more than two operands; they associate to the left.</summary>
internal sealed record SetOperationSyntax(SetForm Form, bool IsAll, ImmutableArray<QuerySyntax> Operands, int Offset)
    : QuerySyntax(Offset);

internal sealed record SelectItemSyntax(ExpressionSyntax Expression, Identifier? Alias)
{
    /// <summary>The index after its last character.</summary>
    public int End { get; init; }
}

internal sealed record OrderSyntax(ExpressionSyntax Expression, bool IsDescending, bool NullsFirst);

/// <summary>A window. It extends the named window <paramref name="Base"/>, if there is one.</summary>
internal sealed record WindowSyntax(
    Identifier? Base, ImmutableArray<ExpressionSyntax> PartitionBy, ImmutableArray<OrderSyntax> OrderBy, int Offset)
{
    /// <summary>Null for the default frame.</summary>
    public FrameSyntax? Frame { get; init; }

    /// <summary>Whether it is only a name without parentheses. It then also has the frame of that window.</summary>
    public bool IsName { get; init; }
}

internal sealed record NamedWindowSyntax(Identifier Name, WindowSyntax Window);

internal sealed record WithSyntax(bool IsRecursive, ImmutableArray<CommonTableSyntax> Tables, int Offset);

/// <summary>A query of a WITH clause. <paramref name="IsMaterialized"/> is null if the text does not say it.</summary>
internal sealed record CommonTableSyntax(Identifier Name, ImmutableArray<Identifier> Columns, bool? IsMaterialized, QuerySyntax Query)
{
    public SearchSyntax? Search { get; init; }

    public CycleSyntax? Cycle { get; init; }
}

internal sealed record AliasSyntax(Identifier Name, ImmutableArray<Identifier> Columns);

internal abstract record FromSyntax(int Offset)
{
    public AliasSyntax? Alias { get; init; }
}

internal sealed record TableSyntax(Identifier? Schema, Identifier Name, int Offset) : FromSyntax(Offset)
{
    /// <summary>The name before the schema, or null. A change of the schema never has one.</summary>
    public Identifier? Database { get; init; }
}

internal sealed record DerivedTableSyntax(QuerySyntax Query, bool IsLateral, int Offset) : FromSyntax(Offset);

/// <summary>One function, or those of ROWS FROM.</summary>
internal sealed record FunctionTableSyntax(ImmutableArray<TableFunctionSyntax> Functions, bool HasOrdinality, int Offset)
    : FromSyntax(Offset)
{
    /// <summary>The index after its last character before the alias.</summary>
    public int End { get; init; }
}

/// <summary>A function in FROM with its column definition list, which may be empty.</summary>
internal sealed record TableFunctionSyntax(ExpressionSyntax Call, ImmutableArray<FieldDefinitionSyntax> Columns);

internal sealed record FieldDefinitionSyntax(Identifier Name, TypeSyntax Type);

internal enum JoinForm
{
    /// <summary>A comma, which is a cross join that binds less tightly than JOIN.</summary>
    Comma,
    Inner,
    Left,
    Right,
    Full,
}

internal sealed record JoinSyntax(JoinForm Form, FromSyntax Left, FromSyntax Right, int Offset) : FromSyntax(Offset)
{
    public bool IsNatural { get; init; }

    public ExpressionSyntax? On { get; init; }

    public ImmutableArray<Identifier> Using { get; init; } = [];

    public Identifier? UsingAlias { get; init; }
}

/// <summary>The limit <c>FETCH FIRST count ROWS WITH TIES</c>.</summary>
internal sealed record WithTiesSyntax(ExpressionSyntax Count, int Offset) : ExpressionSyntax(Offset);
