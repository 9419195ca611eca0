using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Planning.Plans;

/// <summary>A column that a node produces.</summary>
/// <param name="Id">Unique in the statement. A node that passes a value on unchanged may keep its id.</param>
/// <param name="Name">The name in a result or in EXPLAIN.</param>
internal sealed record PlanColumn(int Id, SqlType Type, string Name)
{
    public ColumnRef Reference => new(Id, Type);
}

/// <summary>A column and the expression that computes it.</summary>
internal sealed record Projection(PlanColumn Column, Expression Value)
{
    public static Projection Keep(PlanColumn column) => new(column, column.Reference);
}

/// <summary>
/// A relational operator. Its expressions refer by id to the columns of its inputs. Any other id is an outer column: it belongs to the row
/// for which an enclosing <see cref="Subquery"/> or <see cref="ApplyNode"/> runs.
/// </summary>
internal abstract record PlanNode
{
    /// <summary>The columns of the result, in order.</summary>
    public abstract ImmutableArray<PlanColumn> Columns { get; }

    public virtual ImmutableArray<PlanNode> Inputs => [];

    /// <summary>Returns this node with each input and each of its own expressions replaced. It does not recurse.</summary>
    public abstract PlanNode Map(Func<PlanNode, PlanNode> input, Func<Expression, Expression> expression);

    // A node stands for one place in a plan. Comparing whole trees would cost time, and no rule needs it.
    public virtual bool Equals(PlanNode? other) => ReferenceEquals(this, other);

    public override int GetHashCode() => 0;

    protected static ImmutableArray<SortKey> MapKeys(ImmutableArray<SortKey> keys, Func<Expression, Expression> map) =>
        [.. keys.Select(key => key with { Value = map(key.Value) })];

    protected static ImmutableArray<Projection> MapItems(ImmutableArray<Projection> items, Func<Expression, Expression> map) =>
        [.. items.Select(item => item with { Value = map(item.Value) })];

    protected static ImmutableArray<Expression> MapAll(ImmutableArray<Expression> values, Func<Expression, Expression> map) =>
        [.. values.Select(map)];

    protected static Expression? MapOptional(Expression? value, Func<Expression, Expression> map) => value is null ? null : map(value);
}

/// <summary>The result of binding a query.</summary>
/// <param name="Columns">The result, with its names. Each id is that of a column of the root; an id may occur twice.</param>
/// <param name="ColumnCount">All column ids of the statement are below this number.</param>
internal sealed record BoundQuery(PlanNode Root, ImmutableArray<PlanColumn> Columns, int ColumnCount)
{
    /// <summary>The tables whose sequences the statement uses.</summary>
    public ImmutableArray<SqlTable> SequenceTables { get; init; } = [];

    /// <summary>For each column of the result, the column of a table that it shows, or null.</summary>
    public ImmutableArray<ShownColumn?> Sources { get; init; } = [];

    /// <summary>False if the statement only reads the state of its sequences.</summary>
    public bool ChangesSequences { get; init; }

    /// <summary>The routines that the statement calls. That of a CALL is the last.</summary>
    public ImmutableArray<BoundRoutine> Routines { get; init; } = [];

    /// <summary>The writes of views that INSTEAD OF triggers make. The plan has no node for them.</summary>
    public ImmutableArray<TriggeredWrite> ViewWrites { get; init; } = [];

    /// <summary>Whether the statement calls setval.</summary>
    public bool SetsSequences { get; init; }

    /// <summary>Whether the statement changes a value that it reads with currval or lastval.</summary>
    public bool ReadsChangedValue { get; init; }

    /// <summary>Whether the statement has FOR UPDATE or FOR SHARE.</summary>
    public bool LocksRows { get; init; }

    /// <summary>Whether an expression has <see cref="FunctionTraits.ReadsDefinitions"/>.</summary>
    public bool ReadsDefinitions { get; init; }
}
