using OrleansGeo.Primitives;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>The change of a stored row, and all values of the row after it.</summary>
internal sealed record BoundUpdate(RowUpdate Update, ImmutableArray<Expression> Row, TriggerSteps Triggers);

/// <summary>Binds the SET clause of UPDATE, ON CONFLICT or MERGE, and adds the evaluation of the new values to the plan.</summary>
/// <param name="guard">Tells for which rows of the plan the values may be evaluated, or null for all.</param>
internal sealed class AssignmentBinder(WriteTarget target, WritePlan plan, StoredRow stored, Expression? guard)
{
    // A scalar subquery has one value, so the row of a subquery travels as an array whose elements differ in type.
    private static readonly SqlType s_row = new(TypeKind.Absent);

    private static readonly ScalarFunction s_pack = new(
        "row", [], s_row, FunctionTraits.Stable | FunctionTraits.AcceptsNulls,
        _ => call => SqlValue.Array([.. Enumerable.Range(0, call.Count).Select(index => call[index])]));

    private static readonly ScalarFunction s_field =
        new("field", [], SqlType.Any, FunctionTraits.Stable, _ => call => call[0].AsArray[call[1].AsInt64 - 1]);

    private readonly Dictionary<int, Expression> _values = [];

    /// <summary>The type of an array that has the values of a row.</summary>
    public static SqlType PackedRow => s_row;

    /// <summary>The columns that count as assigned for triggers; null for those of this clause.</summary>
    public IEnumerable<int>? NamedColumns { get; init; }

    public BoundUpdate Bind(ImmutableArray<AssignmentSyntax> assignments, Scope outer)
    {
        BindValues(assignments, outer);
        return Finish();
    }

    /// <summary>Returns the assigned values by the positions of their columns. It adds only the subqueries of rows to the plan.</summary>
    public IReadOnlyDictionary<int, Expression> BindValues(ImmutableArray<AssignmentSyntax> assignments, Scope outer)
    {
        var scope = outer with { Clause = Clause.Update };
        var subqueries = assignments.Where(item => item is { IsRow: true, Value: SubquerySyntax { Form: SubqueryForm.Scalar } }).ToList();
        var others = assignments.Except(subqueries, ReferenceEqualityComparer.Instance).Cast<AssignmentSyntax>()
            .Select(item => (Item: item, Values: BindItem(item, scope))).ToList();
        var queries = subqueries.ConvertAll(item => SubqueryBinder.BindQuery((SubquerySyntax)item.Value, scope));

        // As in PostgreSQL, no column gives its type to a parameter before all values are bound.
        foreach (var (item, values) in others)
            Set(item, values);

        var rows = plan.Add(queries.Select(query => new NamedValue("row", WritePlan.Guard(Pack(query, scope), guard))));
        foreach (var (item, query, row) in subqueries.Zip(queries, rows))
            Set(item, [.. query.Columns.Select((column, index) => (Field(row, index, column.Type), item.Value.Offset))]);
        return _values;
    }

    /// <summary>Assigns values that have the types of their columns.</summary>
    public BoundUpdate Copy(IEnumerable<int> columns, ImmutableArray<Expression> from)
    {
        foreach (var column in columns)
            _values[column] = from[column];
        return Finish();
    }

    /// <summary>Binds the values for a list of columns. The value of DEFAULT is null.</summary>
    public static List<(Expression? Value, int Offset)> BindFields(ImmutableArray<ExpressionSyntax> fields, Scope scope, bool expandsStars)
    {
        var values = new List<(Expression? Value, int Offset)>();
        foreach (var field in fields)
        {
            if (expandsStars && RowBinder.TryExpand(field, scope) is { } columns)
                values.AddRange(columns.Select(column => ((Expression?)column.Value, field.Offset)));
            else
                values.Add((field is DefaultSyntax ? null : ExpressionBinder.Bind(field, scope), field.Offset));
        }

        return values;
    }

    private static Subquery Pack(BoundRows query, Scope scope)
    {
        var row = new Call(s_pack, [.. query.Columns.Select(column => column.Reference)], s_row);
        return new(SubqueryKind.Scalar, new ProjectNode(query.Plan, [new(scope.EnterQuery().AddColumn("row", s_row), row)]), s_row);
    }

    /// <summary>Returns one value of a <see cref="PackedRow"/>.</summary>
    public static Call Field(Expression row, int index, SqlType type) =>
        new(s_field, [row, new Constant(SqlValue.Int64(index + 1), SqlType.Integer)], type);

    private List<(Expression? Value, int Offset)> BindItem(AssignmentSyntax item, Scope scope)
    {
        if (item.Value is ElementAssignmentSyntax element)
            return [(ElementAssignments.Bind(element, stored.Values[target.FindColumn(item.Columns[0])], scope), element.Offset)];
        var fields = !item.IsRow ? [item.Value]
            : (item.Value as RowSyntax)?.Fields
                ?? throw SqlException.Unsupported("a value for a list of columns that is neither a subquery nor a row", item.Value.Offset);
        return BindFields(fields, scope, expandsStars: item.IsRow);
    }

    private void Set(AssignmentSyntax item, List<(Expression? Value, int Offset)> values)
    {
        if (values.Count != item.Columns.Length)
            throw new SqlException(SqlStates.SyntaxError, "number of columns does not match number of values", item.Value.Offset);
        foreach (var (syntax, (given, offset)) in item.Columns.Zip(values))
        {
            // As in PostgreSQL, DEFAULT means that of the view here, which is null.
            var value = given ?? (target.View is null ? null : Constant.Null);
            var (column, name) = (target.FindColumn(syntax), syntax.Name);
            if (item.Value is ElementAssignmentSyntax && _values.ContainsKey(column))
                throw SqlException.Unsupported("more than one assignment to the elements of a column", name.Offset);
            if (!_values.TryAdd(column, value is null ? target.DefaultOf(column) : target.Assign(value, column, offset)))
                throw new SqlException(SqlStates.SyntaxError, $"multiple assignments to same column \"{name.Text}\"", name.Offset);
            if (value is not null)
                target.RequireAssignable(column, Overriding.Nothing, name.Offset);
        }
    }

    private BoundUpdate Finish()
    {
        var row = plan.AddRow(stored.Values.Select((old, column) => _values.GetValueOrDefault(column, old)), guard);
        var triggers = new TriggerSteps(target.Table, TriggerEvent.Update, stored, NamedColumns ?? _values.Keys.Order());
        row = triggers.AddBefore(plan, row, guard);
        foreach (var (column, _) in target.Table.Columns.Index().Where(one => triggers.MayChangeRow && !one.Item.IsHidden))
            _values[column] = row[column];
        var computed = row.ToArray();
        foreach (var column in Enumerable.Range(0, row.Length))
        {
            if (target.Compute(column, row) is { } value && (_values.ContainsKey(column) || MayDiffer(value, column)))
                _values[column] = computed[column] = value;
        }

        row = plan.AddRow(computed, guard);
        if (target.Table.Following is var (region, parent) && parent.Any(_values.ContainsKey))
        {
            row = target.Place(plan, row, stored.Values, guard);
            _values[region] = row[region];
        }

        target.AddChecks(plan, row, guard);
        ImmutableArray<int> columns = [.. _values.Keys.Order()];
        return new(new(stored.Handle, columns, [.. columns.Select(column => row[column])], KeysOf(row)), row, triggers);
    }

    // A column that keeps its value is not assigned, so the statement need not read the columns that it is computed from.
    private bool MayDiffer(Expression value, int column) =>
        value.Contains(node => node.OwnVolatility != Volatility.Immutable && node is not RoutineCall)
        || value != target.Compute(column, stored.Values);

    private ImmutableArray<Expression> KeysOf(ImmutableArray<Expression> row)
    {
        if (!target.Writers.Any(write => write is InsertSyntax { OnConflict: not null } or InsertSyntax { IsUpsert: true }))
            return [];
        var keys = target.UniqueKeys.SelectMany(key => key.InputsIn(target.Table)).ToHashSet();
        return [.. row.Select((value, column) => keys.Contains(column) ? value : new Constant(default, value.Type))];
    }
}
