using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>The columns that SEARCH and CYCLE add to the row that a recursive term reads.</summary>
/// <param name="Columns">The last items of the select list. DISTINCT and GROUP BY ignore them, and keep those of the first row.</param>
/// <param name="IsBeforeCycle">The condition under which the recursion continues from the row; null without CYCLE.</param>
internal sealed record TraversedRow(ImmutableArray<PlanColumn> Columns, Expression? IsBeforeCycle);

/// <summary>
/// Adds the columns of SEARCH and CYCLE to both terms of a recursive query. The recursive term returns them as its source row has them,
/// and a projection above it computes their new values.
/// </summary>
internal sealed class Traversal(CommonTableSyntax syntax)
{
    private ImmutableArray<int> _searchKeys = [];
    private ImmutableArray<int> _cycleKeys = [];
    private ImmutableArray<Expression> _marks = [];

    /// <summary>The names of the added columns, which follow those of the query.</summary>
    public ImmutableArray<Identifier> Added =>
        [.. new[] { syntax.Search?.Sequence, syntax.Cycle?.Mark, syntax.Cycle?.Path }.OfType<Identifier>()];

    /// <summary>Returns the rows of the non-recursive term with the added columns.</summary>
    /// <param name="rows">The rows, whose columns have the names of the query.</param>
    public BoundRows Begin(BoundRows rows, Scope scope)
    {
        var names = rows.Columns.Select(static column => column.Name).ToList();
        _searchKeys = PositionsOf(syntax.Search?.Keys ?? [], names);
        _cycleKeys = PositionsOf(syntax.Cycle?.Keys ?? [], names);
        foreach (var name in Added)
        {
            if (names.Contains(name.Text))
                throw new SqlException(SqlStates.SyntaxError, $"the WITH query already has a column \"{name.Text}\"", name.Offset);
            names.Add(name.Text);
        }

        var (resolver, values) = (scope.Resolver, new List<Expression>());
        if (syntax.Search is { } search)
        {
            values.Add(search.IsDepthFirst ? resolver.Array([RowOf(rows, _searchKeys)])
                : RowOf(rows, _searchKeys, depth: new Constant(SqlValue.Int64(0), SqlType.BigInt)));
        }

        if (syntax.Cycle is { } cycle)
        {
            _marks = cycle.Marks.IsEmpty ? [Constant.True, Constant.False]
                : resolver.Unify(ExpressionBinder.BindAll(cycle.Marks, scope), "CYCLE").Operands;
            values.AddRange([_marks[1], resolver.Array([RowOf(rows, _cycleKeys)])]);
        }

        return Project(rows.Plan, rows.Columns, values, scope);
    }

    /// <summary>Returns the recursive term of a union, which then also selects the added columns of the row that it has read.</summary>
    public SelectSyntax Extend(SetOperationSyntax union)
    {
        if (union.Operands is not [not SetOperationSyntax, _])
            throw SqlException.Unsupported("SEARCH or CYCLE with a set operation as the non-recursive term", union.Offset);
        if (union.Operands[1] is not SelectSyntax step)
            throw new SqlException(SqlStates.SyntaxError, "with SEARCH or CYCLE, the recursive term must be a SELECT", union.Offset);
        if (step.With?.Tables.Any(table => table.Name.Text == syntax.Name.Text) == true || FindAlias(step.From) is not { } alias)
            throw SqlException.Unsupported("SEARCH or CYCLE with the query in a subquery or in a join with an alias", step.Offset);
        var items = Added.Select(name => new SelectItemSyntax(new ColumnSyntax([alias], name, name.Offset), null));
        return step with { Items = step.Items.AddRange(items) };
    }

    /// <summary>Returns the added columns among those that the recursive term reads or returns.</summary>
    public TraversedRow AddedIn(ImmutableArray<PlanColumn> columns, Scope scope) =>
        new(columns[^Added.Length..], syntax.Cycle is null ? null : scope.Resolver.Operator("<>", columns[^2].Reference, _marks[0]));

    /// <summary>Returns the rows of that term with the new values, and without those that follow a cycle.</summary>
    /// <param name="names">The columns of the non-recursive term, which name the fields of the new values.</param>
    public BoundRows Continue(BoundRows step, ImmutableArray<PlanColumn> names, Scope scope)
    {
        var (resolver, values, plan, own) = (scope.Resolver, new List<Expression>(), step.Plan, step.Columns[..^Added.Length]);
        var rows = new BoundRows(plan, [.. own.Zip(names, static (column, named) => column with { Name = named.Name })]);
        if (syntax.Search is { } search)
        {
            var sequence = step.Columns[own.Length].Reference;
            values.Add(search.IsDepthFirst ? Append(sequence, RowOf(rows, _searchKeys))
                : RowOf(rows, _searchKeys, depth: resolver.Operator("+", RecordForms.Field(sequence, 0), Constant.Number("1"))));
        }

        if (AddedIn(step.Columns, scope).IsBeforeCycle is { } isBeforeCycle)
        {
            var (path, key) = (step.Columns[^1].Reference, RowOf(rows, _cycleKeys));
            plan = new FilterNode(plan, isBeforeCycle);
            var isOnPath = resolver.Quantified("=", key, path, isAll: false);
            values.AddRange([resolver.Case(null, [new CaseBranch(isOnPath, _marks[0])], _marks[1]), Append(path, key)]);
        }

        return Project(plan, own, values, scope);

        Expression Append(Expression array, Expression element) => resolver.Function("array_append", array, element);
    }

    private static ImmutableArray<int> PositionsOf(ImmutableArray<Identifier> keys, List<string> names)
    {
        var positions = new List<int>();
        foreach (var key in keys)
        {
            var position = names.IndexOf(key.Text);
            if (position < 0)
                throw new SqlException(SqlStates.SyntaxError, $"the WITH query has no column \"{key.Text}\"", key.Offset);
            if (positions.Contains(position))
                throw new SqlException(SqlStates.DuplicateColumn, $"column \"{key.Text}\" specified more than once", key.Offset);
            positions.Add(position);
        }

        return [.. positions];
    }

    private static Expression RowOf(BoundRows rows, ImmutableArray<int> keys, Expression? depth = null)
    {
        var fields = keys.Select(key => new NamedValue(rows.Columns[key].Name, rows.Columns[key].Reference)).ToList();
        if (depth is not null)
            fields.Insert(0, new("*DEPTH*", depth));
        return RecordForms.Row(
            new([.. fields.Select(static one => new RecordField(one.Name, one.Value.Type.WithoutModifiers))]),
            [.. fields.Select(static one => one.Value)]);
    }

    private BoundRows Project(PlanNode plan, ImmutableArray<PlanColumn> own, List<Expression> values, Scope scope)
    {
        var added = Added.Zip(values, (name, value) => new Projection(scope.AddColumn(name.Text, value.Type), value));
        ImmutableArray<Projection> items = [.. own.Select(Projection.Keep), .. added];
        return new(new ProjectNode(plan, items), [.. items.Select(static item => item.Column)]);
    }

    private Identifier? FindAlias(FromSyntax? from) => from switch
    {
        TableSyntax { Schema: null } table when table.Name.Text == syntax.Name.Text => table.Alias?.Name ?? table.Name,
        JoinSyntax { Alias: null } join => FindAlias(join.Right) ?? FindAlias(join.Left),
        _ => null,
    };
}
