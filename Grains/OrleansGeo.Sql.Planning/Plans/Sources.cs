using OrleansGeo.Primitives;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Plans;

/// <summary>A node without inputs, which has its own columns.</summary>
internal abstract record SourceNode(ImmutableArray<PlanColumn> Output) : PlanNode
{
    public override ImmutableArray<PlanColumn> Columns => Output;

    public override PlanNode Map(Func<PlanNode, PlanNode> input, Func<Expression, Expression> expression) => this;
}

/// <summary>Reads a table.</summary>
/// <param name="Alias">The table's name in the statement.</param>
/// <param name="Output">The binder gives one column for each column of the table, in the table's order.</param>
internal sealed record ScanNode(SqlTable Table, string Alias, ImmutableArray<PlanColumn> Output) : SourceNode(Output)
{
    /// <summary>The position in the table of each column of <see cref="SourceNode.Output"/>.</summary>
    public ImmutableArray<int> Positions { get; init; } = [.. Enumerable.Range(0, Output.Length)];

    /// <summary>The part of the table that is read. The scan may return more rows, so a filter above it repeats the conditions.</summary>
    public AccessPath Access { get; init; } = AccessPath.WholeTable;

    /// <summary>How the statement locks those of the rows that it keeps or changes.</summary>
    public RowLocking Locking { get; init; }

    public LockStrength Strength { get; init; }

    /// <summary>True if it finds the rows with which those of an INSERT conflict.</summary>
    public bool IsArbiter { get; init; }

    /// <summary>True if a join should find its rows by a unique key, however many rows the other side has.</summary>
    public bool PrefersLookup { get; init; }

    /// <summary>Whether each span is a whole primary key, and so has at most one row.</summary>
    public bool IsByKey => Access is { Index: null, Prefix.IsEmpty: false } && Access.Prefix.Length == Table.PrimaryKey.Length;

    /// <summary>Whether each span is a whole value of a unique index, and so has at most one row.</summary>
    public bool IsByUniqueValue => Access is { Index: { IsUnique: true } index, Prefix: var prefix }
        && prefix.Length == index.Columns.Length && prefix.All(static one => !one.MatchesNull);

    public override PlanNode Map(Func<PlanNode, PlanNode> input, Func<Expression, Expression> expression) =>
        this with { Access = Access.Map(expression) };

    /// <summary>Returns an expression on the positions of the table with its own columns. One that it lacks gets a negative id.</summary>
    public Expression WithOwnColumns(Expression value) => value.ReplaceColumns(column =>
        column with { Column = Positions.IndexOf(column.Column) is >= 0 and var slot ? Output[slot].Id : -1 - column.Column });

    /// <summary>Returns the plan that gives the rows of two plans in turn. Both have the columns of this scan.</summary>
    public PlanNode Unite(PlanNode first, PlanNode second) => new SetOperationNode(SetOperator.Union, All: true, Output, first, second);

    /// <summary>Returns the index in <see cref="SourceNode.Output"/> of the column with an id, or -1.</summary>
    public int SlotOf(int column)
    {
        var slot = Output.Length - 1;
        while (slot >= 0 && Output[slot].Id != column)
        {
            slot--;
        }

        return slot;
    }
}

/// <summary>Computes the rows of a system table.</summary>
internal sealed record SystemScanNode(SystemTable Table, ImmutableArray<PlanColumn> Output) : SourceNode(Output)
{
    /// <summary>The position in the table of each column of <see cref="SourceNode.Output"/>.</summary>
    public ImmutableArray<int> Positions { get; init; } = [.. Enumerable.Range(0, Output.Length)];

    /// <summary>The rows that are needed; null for all. The scan may return more, so a filter above it repeats the condition.</summary>
    public SystemLookup? Lookup { get; init; }

    public override PlanNode Map(Func<PlanNode, PlanNode> input, Func<Expression, Expression> expression) =>
        Lookup is null ? this : this with { Lookup = Lookup with { Value = expression(Lookup.Value) } };
}

/// <summary>Selects the rows of a system table in which the key at a position equals a value. The value has no subquery.</summary>
internal sealed record SystemLookup(int Position, Expression Value);

/// <summary>Rows of expressions, which have the types of the columns. A query without FROM has one row without columns.</summary>
internal sealed record ValuesNode(ImmutableArray<PlanColumn> Output, ImmutableArray<ImmutableArray<Expression>> Rows) : SourceNode(Output)
{
    public static ValuesNode OneRow => new([], [[]]);

    /// <summary>Leaves out the rows of constants. No rule changes them, and an INSERT can have very many.</summary>
    public override PlanNode Map(Func<PlanNode, PlanNode> input, Func<Expression, Expression> expression) =>
        this with { Rows = [.. Rows.Select(row => row.All(value => value is Constant) ? row : MapAll(row, expression))] };
}

/// <summary>Decodes <see cref="EvaluationContext.CopyInput"/>.</summary>
internal sealed record CopyNode(ImmutableArray<PlanColumn> Output, CopyLayout Layout) : SourceNode(Output);

/// <summary>Runs table functions side by side until the longest ends. A function that has ended gives nulls.</summary>
/// <param name="Ordinality">A last column of type bigint that counts the rows from 1, or null.</param>
internal sealed record TableFunctionNode(ImmutableArray<TableFunctionColumn> Calls, PlanColumn? Ordinality) : PlanNode
{
    public override ImmutableArray<PlanColumn> Columns =>
        [.. Calls.Select(call => call.Column), .. Ordinality is null ? [] : new[] { Ordinality }];

    public override PlanNode Map(Func<PlanNode, PlanNode> input, Func<Expression, Expression> expression) => this with
    {
        Calls = [.. Calls.Select(item => item with { Call = item.Call with { Arguments = MapAll(item.Call.Arguments, expression) } })],
    };
}

internal sealed record TableFunctionColumn(PlanColumn Column, TableCall Call);

/// <summary>Defines a common table expression for <paramref name="Body"/>. It runs at most once, and only as far as it is read.</summary>
/// <param name="Id">Unique among the common table expressions of the statement.</param>
/// <param name="Materialized">Whether the statement says MATERIALIZED.</param>
internal sealed record WithNode(int Id, string Name, PlanNode Definition, PlanNode Body, bool Materialized = false) : PlanNode
{
    /// <summary>Whether the definition writes. Then it runs to its end after the body, however much of it was read.</summary>
    public bool Writes { get; init; }

    public override ImmutableArray<PlanColumn> Columns => Body.Columns;

    public override ImmutableArray<PlanNode> Inputs => [Definition, Body];

    public override PlanNode Map(Func<PlanNode, PlanNode> input, Func<Expression, Expression> expression) =>
        this with { Definition = input(Definition), Body = input(Body) };
}

/// <summary>Reads the rows of the enclosing <see cref="WithNode"/> with this id.</summary>
/// <param name="Output">New columns, one for each column of the definition, in its order.</param>
internal sealed record CteScanNode(int Id, string Name, ImmutableArray<PlanColumn> Output) : SourceNode(Output);

/// <summary>
/// The definition of a recursive common table expression. It returns the rows of <paramref name="Anchor"/>, and then runs
/// <paramref name="Step"/> on the newest rows until there are none. The columns of both match <paramref name="Output"/> in order and type.
/// </summary>
internal sealed record RecursiveUnionNode(int Id, ImmutableArray<PlanColumn> Output, PlanNode Anchor, PlanNode Step, bool All) : PlanNode
{
    public override ImmutableArray<PlanColumn> Columns => Output;

    public override ImmutableArray<PlanNode> Inputs => [Anchor, Step];

    public override PlanNode Map(Func<PlanNode, PlanNode> input, Func<Expression, Expression> expression) =>
        this with { Anchor = input(Anchor), Step = input(Step) };
}

/// <summary>Reads the newest rows of the enclosing <see cref="RecursiveUnionNode"/> with this id, as new columns.</summary>
internal sealed record WorkTableNode(int Id, string Name, ImmutableArray<PlanColumn> Output) : SourceNode(Output);
