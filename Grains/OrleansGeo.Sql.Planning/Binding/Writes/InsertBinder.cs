using OrleansGeo.Primitives;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>Binds INSERT. It completes the rows of the source with defaults and computed columns.</summary>
internal sealed class InsertBinder
{
    private readonly InsertSyntax _syntax;
    private readonly WriteTarget _target;

    // The columns that the source has values for, in its order. It may end early if the statement lists no columns.
    private readonly ImmutableArray<int> _listed;

    // For each column, its value in terms of the source, or null for its default.
    private readonly Expression?[] _given;
    private readonly HashSet<int> _randomInValues = [];

    private InsertBinder(InsertSyntax syntax, WriteTarget target)
    {
        (_syntax, _target, _given) = (syntax, target, new Expression?[target.Table.Columns.Length]);
        _listed = syntax.Source is CopyDataSyntax ? CopyBinder.ColumnsOf(target.Table, [.. syntax.Columns.Select(column => column.Name)])
            : syntax.Columns.IsEmpty ? target.View?.Positions ?? UnlistedColumnsOf(syntax, target)
            : [.. syntax.Columns.Select(target.FindColumn)];
        var seen = new HashSet<int>();
        foreach (var (column, (name, _)) in _listed.Zip(syntax.Columns))
        {
            if (!seen.Add(column))
                throw new SqlException(SqlStates.DuplicateColumn, $"column \"{name.Text}\" specified more than once", name.Offset);
        }
    }

    private Scope Scope => _target.Scope;

    /// <summary>Returns the plan, and the row that RETURNING sees.</summary>
    public static BoundFrom Bind(InsertSyntax syntax, WriteTarget target) => new InsertBinder(syntax, target).Bind();

    /// <summary>Binds the INSERT of a MERGE. Returns a value or the default for each column.</summary>
    public static List<Expression> BindRow(InsertSyntax syntax, WriteTarget target, Scope scope)
    {
        var binder = new InsertBinder(syntax, target);
        if (syntax.Source is ValuesSyntax { Rows: [var row] })
        {
            var values = AssignmentBinder.BindFields(row, scope with { Clause = Clause.Values }, expandsStars: true);
            binder.RequireLength(values.Count, row[^1].Offset);
            foreach (var (column, (value, offset)) in binder._listed.Zip(values))
                binder._given[column] = value is null ? null : binder.Accept(value, column, offset);
        }

        return binder.WithDefaults();
    }

    /// <summary>Adds the computed columns of an evaluated row to the plan, and returns the node that inserts it.</summary>
    /// <param name="isRandom">Tells if a column has a new random UUID in each row.</param>
    /// <param name="guard">Tells which rows of the plan are inserted, or null for all.</param>
    public static InsertNode CreateNode(
        WritePlan plan, WriteTarget target, ImmutableArray<Expression> given, Func<int, bool> isRandom, Expression? guard)
    {
        var triggers = new TriggerSteps(target.Table, TriggerEvent.Insert);
        given = triggers.AddBefore(plan, given, guard);
        var row = plan.AddRow(given.Select((value, column) => target.Compute(column, given) ?? value), guard);
        row = target.Place(plan, row, before: [], guard);
        target.AddChecks(plan, row, guard);

        // Another part of the statement, or a trigger, could write a random value into the same table.
        var areSecret = target.Writers.Count() == 1 && triggers.Triggered.IsEmpty;
        return new(plan.Root, target.Table, row)
        {
            Triggered = triggers.Triggered,
            RandomColumns = areSecret ? [.. Enumerable.Range(0, row.Length).Where(isRandom)] : [],
        };
    }

    public static bool IsRandom(Expression value) =>
        value is Call { Function.Name: "gen_random_uuid" } || value == UuidFunctions.NewRowId;

    // pg_dump --inserts names no columns, and also gives the values of hidden ones. Its script has an empty search path.
    private static ImmutableArray<int> UnlistedColumnsOf(InsertSyntax syntax, WriteTarget target)
    {
        var columns = target.Table.Columns;
        var isDump = target.Scope.Statement.Catalog is { Path.Listed.IsEmpty: true } && syntax.Source is ValuesSyntax values
            && values.Rows[0].Length == columns.Count(static column => !column.IsRowId);
        return [.. Enumerable.Range(0, columns.Length).Where(column => isDump ? !columns[column].IsRowId : !columns[column].IsHidden)];
    }

    private static bool IsNextValue(Expression value) => ((value as Cast)?.Operand ?? value) is SequenceCall { Arguments.IsEmpty: true };

    private static bool MayReadCurrval(Expression? value) =>
        value?.Contains(static node => node is SequenceCall { Field: not null } or RoutineCall { HasEffects: true }) == true;

    // PostgreSQL computes DEFAULT at its place in the row, except for an identity that takes no other value.
    private bool TakesValueInOrder(int column) => _target.Table.Columns[column].Default switch
    {
        ColumnDefault.Sequence own => own.IsSerial || (!own.IsAlways && _syntax.Overriding != Overriding.UserValue),
        var other => other is ColumnDefault.NextValue or ColumnDefault.Evaluated,
    };

    private BoundFrom Bind()
    {
        var source = _syntax.Source switch
        {
            null => ValuesNode.OneRow,
            ValuesSyntax { With: null, OrderBy.IsEmpty: true, Limit: null, Skip: null, Locks.IsEmpty: true } values => BindValues(values),
            CopyDataSyntax data => BindCopy(data),
            var query => BindQuery(query),
        };
        var plan = new WritePlan(source, _target);
        var complete = WithDefaults();
        bool HasRandomValue(int column) => IsRandom(complete[column]) || _randomInValues.Contains(column);
        var insert = CreateNode(plan, _target, plan.AddRow(complete), HasRandomValue, guard: null) with
        {
            IsReturned = !_syntax.Returning.IsEmpty,
        };
        var (conflicts, triggers) = (new ConflictBinder(_target, insert), new TriggerSteps(_target.Table, TriggerEvent.Insert));

        // A view has no keys. So DO NOTHING without a target has no effect, and the other forms of ON CONFLICT fail.
        if (_target.IsTriggeredView && _syntax.OnConflict is null or { Keys: [], Constraint: null, Assignments: [] })
            return new(triggers.EndOfView(insert.Input), [_target.Expose(insert.Values)]);
        return _syntax.IsUpsert ? conflicts.BindUpsert(_listed)
            : _syntax.OnConflict is { } conflict ? conflicts.Bind(conflict)
            : new(triggers.AddAfter(insert, insert.Values), [_target.Expose(insert.Values)]);
    }

    private List<Expression> WithDefaults() => [.. _given.Select((value, column) => value ?? _target.DefaultOf(column))];

    private CopyNode BindCopy(CopyDataSyntax syntax)
    {
        var columns = ImmutableArray.CreateRange(
            _listed.Select(column => _target.Table.Columns[column]).Select(one => Scope.AddColumn(one.Name, one.Type)));
        foreach (var (column, read) in _listed.Zip(columns))
            _given[column] = read.Reference;
        return new(columns, CopyBinder.LayoutOf(syntax.Copy, columns));
    }

    private PlanNode BindQuery(QuerySyntax query)
    {
        var rows = QueryBinder.Bind(query, Scope, use: QueryUse.UntypedRows);
        RequireLength(rows.Columns.Length, query.Offset);
        foreach (var (index, column) in _listed.Take(rows.Columns.Length).Index())
        {
            var offset = query is SelectSyntax { Items: var items } && items.Length == rows.Columns.Length
                ? items[index].Expression.Offset : query.Offset;
            _given[column] = Accept(rows.ValueAt(index), column, offset);
        }

        return rows.Plan;
    }

    // Unlike in a query, the rows need no common type: each value is converted to the type of its column.
    private ValuesNode BindValues(ValuesSyntax syntax)
    {
        var scope = Scope with { Clause = Clause.Values };
        var first = AssignmentBinder.BindFields(syntax.Rows[0], scope, expandsStars: true);
        var width = first.Count;
        RequireLength(width, syntax.Rows[0][^1].Offset);
        var lists = _listed.Take(width).Select(_ => new List<Expression?>(syntax.Rows.Length)).ToList();
        foreach (var (number, row) in syntax.Rows.Index())
        {
            // As in PostgreSQL, no column gives its type to a parameter before the whole row is bound.
            var values = number == 0 ? first : AssignmentBinder.BindFields(row, scope, expandsStars: true);
            if (values.Count != width)
                throw new SqlException(SqlStates.SyntaxError, "VALUES lists must all be the same length", row[0].Offset);
            for (var i = 0; i < width; i++)
                lists[i].Add(values[i].Value is { } value ? Accept(value, _listed[i], values[i].Offset) : null);
        }

        var mayReadCurrval = lists.Exists(static list => list.Exists(MayReadCurrval));
        var used = _listed.Zip(lists)
            .Where(pair => pair.Second.Exists(value => value is not null) || (mayReadCurrval && TakesValueInOrder(pair.First)))
            .Select(pair => (Column: pair.First, Values: FillDefaults(pair.First, pair.Second))).ToList();

        // As in PostgreSQL, the values of a single row are computed with its defaults, in the order of the columns.
        if (mayReadCurrval && syntax.Rows.Length == 1)
        {
            used.ForEach(list => _given[list.Column] = list.Values[0]);
            return ValuesNode.OneRow;
        }

        var sharesCalls = !mayReadCurrval && used.TrueForAll(list => list.Values.Where(SequenceCall.IsIn).Distinct().Take(2).ToList() switch
        {
            [] => true,
            [var only] => IsNextValue(only),
            _ => false,
        });
        var output = used.SelectMany(list => AddColumns(list.Column, list.Values, sharesCalls)).ToList();
        var rows = Enumerable.Range(0, syntax.Rows.Length).Select(row => output.Select(list => list.Values[row]).ToImmutableArray());
        return new([.. output.Select(list => list.Column)], [.. rows]);
    }

    private List<Expression> FillDefaults(int column, List<Expression?> values)
    {
        Expression? fallback = null;
        return values.ConvertAll(value => value ?? (fallback ??= _target.DefaultOf(column)));
    }

    // Each row of VALUES is evaluated by itself, so its nextval would be a call to the store. A flag leaves it to the next node instead.
    private (PlanColumn Column, List<Expression> Values)[] AddColumns(int column, List<Expression> values, bool sharesCalls)
    {
        var (name, type, _) = _target.Table.Columns[column];
        var own = Scope.AddColumn(name, type);
        if (values.TrueForAll(IsRandom))
            _randomInValues.Add(column);
        if (!sharesCalls || values.Find(IsNextValue) is not { } next)
        {
            _given[column] = own.Reference;
            return [(own, values)];
        }

        var (flag, none) = (Scope.AddColumn($"{name}_is_next", SqlType.Boolean), new Constant(default, type));
        _given[column] = WritePlan.Choose(flag.Reference, next, own.Reference);
        return
        [
            (own, values.ConvertAll(value => IsNextValue(value) ? none : value)),
            (flag, values.ConvertAll<Expression>(value => IsNextValue(value) ? Constant.True : Constant.False)),
        ];
    }

    // Returns null if the column takes its default instead.
    private Expression? Accept(Expression value, int column, int offset)
    {
        var assigned = _target.Assign(value, column, offset);
        _target.RequireAssignable(column, _syntax.Overriding, offset);
        var isIdentity = _target.Table.Columns[column].Default is ColumnDefault.Sequence { IsSerial: false };
        return isIdentity && _syntax.Overriding == Overriding.UserValue ? null : assigned;
    }

    private void RequireLength(int values, int offset)
    {
        if (values > _listed.Length)
            throw new SqlException(SqlStates.SyntaxError, "INSERT has more expressions than target columns", offset);
        if (_syntax.Columns.IsEmpty)
            _target.View?.RequireInsertable(values, offset);
        if (_syntax.Columns.Skip(values).ToList() is [{ Name: var unfilled }, ..])
            throw new SqlException(SqlStates.SyntaxError, "INSERT has more target columns than expressions", unfilled.Offset);
    }
}
