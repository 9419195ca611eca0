using OrleansGeo.Primitives;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>
/// Binds MERGE. Its plan joins source and target, chooses an action for each row, evaluates the values of that action, and writes. One
/// node evaluates the values of all actions, so that sequences give their values in the order of the rows.
/// </summary>
internal sealed class MergeBinder
{
    private static readonly Clause s_when = new("the conditions of MERGE");
    private static readonly Constant s_noAction = new(default, SqlType.Integer);

    private readonly MergeSyntax _syntax;
    private readonly WriteTarget _target;
    private readonly MergeJoin _join;
    private readonly WritePlan _plan;

    // The clauses other than DO NOTHING.
    private readonly ImmutableArray<MergeClauseSyntax> _actions;

    // The number of the action of a row.
    private readonly Expression _choice;

    // The triggers of each action, with its new row.
    private readonly List<(TriggerSteps Steps, ImmutableArray<Expression> Row)> _triggers = [];

    private MergeBinder(MergeSyntax syntax, WriteTarget target)
    {
        (_syntax, _target, _join) = (syntax, target, new(syntax, target));
        (_plan, _actions) = (new(_join.Plan, target), syntax.Clauses.RemoveAll(clause => clause.Action is null));
        DeduceTypesInReturning();
        _choice = _plan.Add([new("action", BindChoice())])[0];
        _plan.Root = new FilterNode(_plan.Root, new Not(new IsNull(_choice)));
    }

    /// <summary>Returns the plan, and the scope of RETURNING.</summary>
    public static (PlanNode Plan, Scope Returning) Bind(MergeSyntax syntax, WriteTarget target)
    {
        if (syntax.With is { IsRecursive: true } with)
            throw new SqlException(SqlStates.SyntaxError, "MERGE cannot have WITH RECURSIVE", with.Offset);
        BindingBudget.CheckTables(syntax.Clauses.Length, "WHEN", syntax.Offset);
        return new MergeBinder(syntax, target).Bind();
    }

    /// <summary>Returns the value of <c>merge_action()</c> within the RETURNING of a MERGE; null for other calls and places.</summary>
    public static Expression? TryBindAction(CallSyntax call, Scope scope) => call is { Name: "merge_action", Arguments.IsEmpty: true }
        && scope.Outwards().FirstOrDefault(outer => outer.MergeAction is not null) is { MergeAction: { } action }
            ? NameResolution.Use(action, scope, call.Offset) : null;

    private static Constant NumberOf(int action) => new(SqlValue.Int64(action + 1), SqlType.Integer);

    private static Constant NameOf(MergeClauseSyntax clause) =>
        new(SqlValue.Text(clause.Action switch { InsertSyntax => "INSERT", UpdateSyntax => "UPDATE", _ => "DELETE" }), SqlType.Text);

    private (PlanNode Plan, Scope Returning) Bind()
    {
        var values = _actions.Select((clause, action) => BindValues(clause, _plan, GuardOf(action))).ToList();
        var given = _plan.AddRow(_target.Table.Columns.Select((column, position) =>
            ByAction(column.Type, action => values[action].GetValueOrDefault(position))));
        int[] updated = [.. values.Where((_, action) => _actions[action].Action is UpdateSyntax).SelectMany(own => own.Keys).Order()];
        var writes = values.Select((own, action) => BindWrite(action, own, given, updated)).ToList();
        var rows = _plan.Root;
        var merge = new MergeNode(rows, _target.Table, _choice, [.. writes.Select(write => write.Node with { Input = rows })]);
        return (AddTriggers(merge), _syntax.Returning.IsEmpty ? _target.Scope : ScopeOfReturning(writes.ConvertAll(write => write.Row)));
    }

    private PlanNode AddTriggers(MergeNode merge)
    {
        var triggered = _triggers.SelectMany(one => one.Steps.Triggered).OrderBy(one => (one.Event == TriggerEvent.Delete, one.Event));
        PlanNode plan = merge with { Triggered = [.. triggered] };
        foreach (var (action, (steps, row)) in _triggers.Index())
            plan = steps.AddAfter(plan, row, GuardOf(action));
        return plan;
    }

    // As in PostgreSQL, RETURNING gives its type to a parameter before the clauses do.
    private void DeduceTypesInReturning()
    {
        var scope = _join.ScopeOf(MergeMatch.Both) with { Clause = Clause.Returning, MergeAction = new Constant(default, SqlType.Text) };
        foreach (var item in scope.Statement.DeducesTypes ? _syntax.Returning : [])
            TargetList.BindItem(item, scope);
    }

    private Expression BindChoice()
    {
        var choices = new List<(MergeMatch Match, Expression? Condition, Expression Number)>();
        var action = 0;
        foreach (var clause in _syntax.Clauses)
        {
            var condition = clause.Condition is null
                ? null
                : ExpressionBinder.BindCondition(clause.Condition, _join.ScopeOf(clause.Match) with { Clause = s_when }, "WHEN");
            choices.Add((clause.Match, condition, clause.Action is null ? s_noAction : NumberOf(action++)));

            // The plan needs all conditions first, but a parameter gets its type from the first place in the text.
            if (_target.Scope.Statement.DeducesTypes)
                BindValues(clause, new(_plan.Root, _target), guard: null);
        }

        return _join.Choose(match =>
        {
            var own = choices.FindAll(choice => choice.Match == match);
            var otherwise = own is [.., { Condition: null } last] ? last.Number : s_noAction;
            var tested = own.FindAll(choice => choice.Condition is not null);
            return tested.Count == 0 ? otherwise
                : new Case(null, [.. tested.Select(choice => new CaseBranch(choice.Condition!, choice.Number))], otherwise, otherwise.Type);
        });
    }

    // Returns the values that a clause assigns, by the positions of their columns.
    private IReadOnlyDictionary<int, Expression> BindValues(MergeClauseSyntax clause, WritePlan plan, Expression? guard)
    {
        var scope = _join.ScopeOf(clause.Match);
        scope.Budget.Spend(plan.Root.Columns.Length, clause.Offset);
        return clause.Action switch
        {
            InsertSyntax insert => InsertBinder.BindRow(insert, _target, scope).Index().ToDictionary(),
            UpdateSyntax update => new AssignmentBinder(_target, plan, _join.Stored, guard).BindValues(update.Assignments, scope),
            _ => ImmutableDictionary<int, Expression>.Empty,
        };
    }

    // Returns the write of an action, and the row that RETURNING sees.
    private (WriteNode Node, Relation Row) BindWrite(
        int action, IReadOnlyDictionary<int, Expression> own, ImmutableArray<Expression> given, int[] updated)
    {
        _target.Scope.Budget.Spend(_plan.Root.Columns.Length, _actions[action].Offset);
        switch (_actions[action].Action)
        {
            case InsertSyntax:
                var insert = InsertBinder.CreateNode(_plan, _target, given, column => InsertBinder.IsRandom(own[column]), GuardOf(action));
                insert = insert with { IsReturned = !_syntax.Returning.IsEmpty, IsOfMerge = true };
                _triggers.Add((new(_target.Table, TriggerEvent.Insert), insert.Values));
                return (insert, _target.AsStored(_target.Expose(insert.Values)));
            case UpdateSyntax:
                var assignments = new AssignmentBinder(_target, _plan, _join.Stored, GuardOf(action)) { NamedColumns = updated };
                var (update, row, ofUpdate) = assignments.Copy(own.Keys, given);
                _triggers.Add((ofUpdate, row));
                return (new UpdateNode(_plan.Root, _target.Table, update), _target.AsStored(_target.Expose(row)));
            default:
                var ofDelete = new TriggerSteps(_target.Table, TriggerEvent.Delete, _join.Stored);
                _triggers.Add((ofDelete, ofDelete.AddBefore(_plan, [], GuardOf(action))));
                return (new DeleteNode(_plan.Root, _target.Table, _join.Stored.Handle), _target.Expose(_join.Stored));
        }
    }

    private Scope ScopeOfReturning(List<Relation> rows)
    {
        var written = _target.Expose(
            [.. _target.Table.Columns.Select((column, position) => ByAction(column.Type, action => rows[action].Columns[position].Value))]);
        var version = written.Version is null ? null : ByAction(SqlType.Xid, action => rows[action].Version);
        return _target.Scope with
        {
            Relations = _join.Source.Add(written with { Version = version }),
            MergeAction = ByAction(SqlType.Text, action => NameOf(_actions[action])),
        };
    }

    private Expression? GuardOf(int action) => _actions.Length == 1 ? null : IsChosen(action);

    private Expression IsChosen(int action) => _target.Scope.Resolver.Operator("=", _choice, NumberOf(action));

    // Equal calls of nextval become one, which takes the values of many rows at once.
    private Expression ByAction(SqlType type, Func<int, Expression?> valueOf)
    {
        var none = new Constant(default, type);
        var groups = Enumerable.Range(0, _actions.Length).Select(action => (Action: action, Value: valueOf(action)))
            .Where(one => one.Value is not null).GroupBy(one => one.Value!, one => one.Action).ToList();
        return groups switch
        {
            [] => none,
            [var only] when only.Key is ColumnRef or Constant || only.Count() == _actions.Length => only.Key,
            _ => new Case(null, [.. groups.Select(group => new CaseBranch(Or.Of(group.Select(IsChosen)), group.Key))], none, type),
        };
    }
}
