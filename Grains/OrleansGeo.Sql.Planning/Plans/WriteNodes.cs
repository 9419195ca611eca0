using OrleansGeo.Sql.Planning.Catalog;

namespace OrleansGeo.Sql.Planning.Plans;

/// <summary>
/// Changes a row of a table for each row of its input, and returns the input rows that caused a change. It skips a row that the statement
/// has changed already. No node of the statement sees the changes. Its expressions are only columns and constants.
/// </summary>
internal abstract record WriteNode(PlanNode Input, SqlTable Table) : UnaryNode(Input)
{
    /// <summary>Its changes for which the table has triggers, in the order in which the statement begins them.</summary>
    public ImmutableArray<TriggeredWrite> Triggered { get; init; } = [];
}

/// <summary>Fires the triggers for the statement around the rows that the INSTEAD OF triggers of a view write.</summary>
internal sealed record ViewWriteNode(PlanNode Input, TriggeredWrite Write) : UnaryNode(Input)
{
    public override PlanNode Map(Func<PlanNode, PlanNode> input, Func<Expression, Expression> expression) =>
        this with { Input = input(Input) };
}

/// <summary>Deletes stored rows.</summary>
/// <param name="Row">The handle of the stored row.</param>
internal sealed record DeleteNode(PlanNode Input, SqlTable Table, Expression Row) : WriteNode(Input, Table)
{
    /// <summary>Whether the sequences of the table begin again, as after TRUNCATE with RESTART IDENTITY.</summary>
    public bool RestartsSequences { get; init; }

    public override PlanNode Map(Func<PlanNode, PlanNode> input, Func<Expression, Expression> expression) =>
        this with { Input = input(Input), Row = expression(Row) };
}

internal sealed record UpdateNode(PlanNode Input, SqlTable Table, RowUpdate Update) : WriteNode(Input, Table)
{
    public override PlanNode Map(Func<PlanNode, PlanNode> input, Func<Expression, Expression> expression) =>
        this with { Input = input(Input), Update = Update.Map(expression) };
}

/// <summary>Inserts rows, or resolves their conflicts.</summary>
/// <param name="Values">A value for each column of the table.</param>
internal sealed record InsertNode(PlanNode Input, SqlTable Table, ImmutableArray<Expression> Values) : WriteNode(Input, Table)
{
    /// <summary>The columns whose value is a new random UUID in each row.</summary>
    public ImmutableArray<int> RandomColumns { get; init; } = [];

    /// <summary>True if the statement has RETURNING, which may show these values.</summary>
    public bool IsReturned { get; init; }

    /// <summary>True for the action of a MERGE.</summary>
    public bool IsOfMerge { get; init; }

    /// <summary>The unique keys of ON CONFLICT. A row whose value of one of them exists is not inserted.</summary>
    public ImmutableArray<Arbiter> Arbiters { get; init; } = [];

    /// <summary>DO UPDATE, or null.</summary>
    public ConflictUpdate? OnConflict { get; init; }

    public override ImmutableArray<PlanColumn> Columns => OnConflict is null ? Input.Columns : Input.Columns.Add(OnConflict.IsUpdated);

    public override PlanNode Map(Func<PlanNode, PlanNode> input, Func<Expression, Expression> expression) => this with
    {
        Input = input(Input),
        Values = MapAll(Values, expression),
        Arbiters = [.. Arbiters.Select(arbiter => arbiter with { Row = expression(arbiter.Row) })],
        OnConflict = OnConflict is null ? null
            : new(expression(OnConflict.Condition), OnConflict.Update.Map(expression), OnConflict.IsUpdated),
    };
}

/// <summary>A unique key on which ON CONFLICT looks for conflicts.</summary>
/// <param name="Row">The handle of the stored row that has the key of the proposed row, or a null value.</param>
internal sealed record Arbiter(SqlIndex Key, Expression Row);

/// <summary>Tells if a handle is that of a stored row which the statement has not changed so far.</summary>
/// <param name="Arguments">The handle, or a null value.</param>
internal sealed record UnchangedRow(SqlTable Table, ImmutableArray<Expression> Arguments) : WaitingCall(Arguments, SqlType.Boolean)
{
    // The earlier rows must be written first.
    public override bool HasEffects => true;

    public bool Equals(UnchangedRow? other) => other is not null && HasSameChildren(other);

    public override int GetHashCode() => HashOfChildren();

    public override Evaluator CreateEvaluator(ExpressionCompiler compiler) => throw SqlException.Unsupported("ON CONFLICT in this place");
}

/// <summary>Returns the region of a written row of a table with <see cref="SqlTable.Following"/>.</summary>
/// <param name="Arguments">
/// The region for a row without a parent, and the values that name the parent. For an update, the former values follow; if they are the
/// same, the parent is not read.
/// </param>
internal sealed record ParentRegion(SqlTable Table, ImmutableArray<Expression> Arguments) : WaitingCall(Arguments, Arguments[0].Type)
{
    public override bool HasEffects => false;

    public bool Equals(ParentRegion? other) => Table.Name == other?.Table.Name && HasSameChildren(other);

    public override int GetHashCode() => HashOfChildren();

    public override Evaluator CreateEvaluator(ExpressionCompiler compiler) => throw SqlException.Unsupported("FOLLOWS in this place");
}

/// <summary>The DO UPDATE of ON CONFLICT.</summary>
/// <param name="Condition">True if there is a stored row, and it passes WHERE.</param>
/// <param name="IsUpdated">The last column of the node. It tells if the row was updated, and not inserted.</param>
internal sealed record ConflictUpdate(Expression Condition, RowUpdate Update, PlanColumn IsUpdated);

/// <summary>The new values of a stored row.</summary>
/// <param name="Row">The handle of the row.</param>
/// <param name="Columns">The positions of the columns that get <paramref name="Values"/>.</param>
/// <param name="Keys">
/// The whole new row, with nulls outside of the unique keys. It is empty unless an ON CONFLICT of the statement must find the row by them.
/// </param>
internal sealed record RowUpdate(
    Expression Row, ImmutableArray<int> Columns, ImmutableArray<Expression> Values, ImmutableArray<Expression> Keys)
{
    /// <summary>The whole new row, if the table has checks and the statement may skip a second change of a row; otherwise empty.</summary>
    public ImmutableArray<Expression> Checked { get; init; } = [];

    public RowUpdate Map(Func<Expression, Expression> map) =>
        new(map(Row), Columns, [.. Values.Select(map)], [.. Keys.Select(map)]) { Checked = [.. Checked.Select(map)] };
}
