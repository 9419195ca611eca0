using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Definitions;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Running;

/// <summary>Calls the function of a trigger, or a function in its condition.</summary>
internal delegate ValueTask<SqlValue> TriggerCaller(BoundRoutine function, SqlValue[] arguments);

/// <summary>
/// Decides which triggers one statement or request fires, and in which order. It runs beside the gateway's thread. A row has its columns by
/// position, and is null if the change has none.
/// </summary>
/// <param name="stack">Has the catalog, and counts the memory of the waiting rows.</param>
/// <param name="context">The context of the statement.</param>
internal sealed class TriggerQueue(CallStack stack, EvaluationContext context) : IDisposable
{
    // PostgreSQL enforces foreign keys by triggers whose names begin like this. So those with capitals or digits may come first.
    private const string NameOfKeys = "RI_ConstraintTrigger_";

    private readonly List<(TableEvent Change, BoundTrigger[] Triggers)> _bound = [];
    private readonly Dictionary<(long Table, TriggerEvent Kind), Round> _rounds = [];
    private readonly List<(BoundTrigger Trigger, SqlValue[]? Old, SqlValue[]? Next, int Position, Round Round)> _waiting = [];
    private TreeEvaluation? _conditions;
    private (TriggerCaller Call, string Database) _tested;
    private long _bytes;
    private int _fired;

    public CallStack Stack => stack;

    public EvaluationContext Context => context;

    /// <summary>The views whose triggers the statement fires. Only its plan has the types of their columns.</summary>
    public IEnumerable<SqlTable> Views { get; init; } = [];

    /// <summary>True if AFTER triggers wait.</summary>
    public bool HasWaiting => _fired < _waiting.Count;

    /// <inheritdoc cref="ITriggerRun.BeginAsync"/>
    public async ValueTask BeginAsync(TableEvent change, TriggerCaller call)
    {
        var round = RoundOf(change);
        var triggers = round.HasBegun ? [] : Find(change, isBefore: true, isForRows: false);
        round.HasBegun = true;
        foreach (var trigger in triggers)
        {
            if (await AcceptsAsync(trigger, old: null, next: null, call))
            {
                await call(trigger.CallFor(old: null, next: null), []);
            }
        }
    }

    /// <summary>Fires the triggers that precede the change of a row, and may assign to the new one. Returns false to skip it.</summary>
    public async ValueTask<bool> FireBeforeAsync(TableEvent change, SqlValue[]? old, SqlValue[]? next, TriggerCaller call)
    {
        foreach (var trigger in Find(change, isBefore: true, isForRows: true))
        {
            if (!await AcceptsAsync(trigger, old, next, call))
            {
                continue;
            }

            var returned = await call(trigger.CallFor(old, next), []);
            if (returned.IsNull)
            {
                return false;
            }

            trigger.Take(returned, next, context);
        }

        return true;
    }

    /// <inheritdoc cref="ITriggerRun.NoteRowAsync"/>
    public async ValueTask NoteRowAsync(TableEvent change, SqlValue[]? old, SqlValue[]? next, int position, TriggerCaller call)
    {
        var (round, bytes) = (RoundOf(change), MemoryBudget.BytesOf(old ?? []) + MemoryBudget.BytesOf(next ?? []));
        if (Array.Exists(Find(change), static one => one.Spec.HasTransitionTables()))
        {
            Reserve(bytes);
            round.Rows.Add((old, next));
        }

        foreach (var trigger in Find(change, isBefore: false, isForRows: true))
        {
            if (await AcceptsAsync(trigger, old, next, call))
            {
                Reserve(bytes);
                _waiting.Add((trigger, old, next, position, round));
            }
        }
    }

    /// <inheritdoc cref="ITriggerRun.NoteEndAsync"/>
    public async ValueTask NoteEndAsync(TableEvent change, int position, TriggerCaller call)
    {
        var round = RoundOf(change);
        round.End = _waiting.Count;
        foreach (var trigger in Find(change, isBefore: false, isForRows: false))
        {
            if (await AcceptsAsync(trigger, old: null, next: null, call))
            {
                _waiting.Add((trigger, null, null, position, round));
            }
        }
    }

    /// <summary>True if the next AFTER trigger precedes the foreign keys of the row at a position.</summary>
    public bool HasDue(int position) => HasWaiting && _waiting[_fired] is var (trigger, _, _, at, _)
        && (at < position || (at == position && trigger.Spec.IsForRows && string.CompareOrdinal(trigger.Spec.Name, NameOfKeys) < 0));

    /// <summary>Fires those triggers, or without a position all that wait.</summary>
    public async ValueTask FireAfterAsync(TriggerCaller call, int position = int.MaxValue)
    {
        for (; HasDue(position); _fired++)
        {
            var (trigger, old, next, _, round) = _waiting[_fired];
            if ((trigger.Spec.IsForRows || _fired >= round.End)
                && await call(trigger.CallFor(old, next) with { Transitions = round.ShowTo(trigger) }, []) is { IsNull: false } returned
                && trigger.Spec.IsForRows)
            {
                trigger.Take(returned, next: null, context);
            }
        }
    }

    public void Dispose() => Reserve(-_bytes);

    private async ValueTask<bool> AcceptsAsync(BoundTrigger trigger, SqlValue[]? old, SqlValue[]? next, TriggerCaller call)
    {
        if (trigger.Condition is not { } condition)
        {
            return true;
        }

        _tested = (call, trigger.Change.Table.Database);
        return (await (_conditions ??= new(context, AnswerAsync)).EvaluateAsync(condition, [.. old ?? next ?? [], .. next ?? []])).IsTrue;
    }

    private ValueTask<SqlValue> AnswerAsync(LinkedCall call, SqlValue[] arguments)
    {
        var catalog = StoreCatalog.OfNames(stack.View, _tested.Database, connection: null);
        return call is RowField field ? new(DefinitionCalls.FieldOf(field, arguments[0], catalog))
            : _tested.Call(DefinitionLinker.TargetOf((FunctionCall)call, catalog), arguments);
    }

    private void Reserve(long bytes)
    {
        stack.Code.Reserve(bytes);
        _bytes += bytes;
    }

    private Round RoundOf(TableEvent change) => _rounds.GetValueOrDefault((change.Table.Id, change.Kind)) is { IsShown: false } round
        ? round
        : _rounds[(change.Table.Id, change.Kind)] = new();

    private IEnumerable<BoundTrigger> Find(TableEvent change, bool isBefore, bool isForRows) =>
        Find(change).Where(one => one.Spec.IsBefore == isBefore && one.Spec.IsForRows == isForRows);

    private BoundTrigger[] Find(TableEvent change)
    {
        var (_, triggers) = _bound.Find(one =>
            (one.Change.Table.Id, one.Change.Kind) == (change.Table.Id, change.Kind) && one.Change.Columns.SequenceEqual(change.Columns));
        if (triggers is null)
        {
            var objects = ObjectGraph.Of(stack.View, change.Table.Database);
            var table = Views.FirstOrDefault(one => StoreCatalog.InfoOf(one).Id == change.Table.Id)
                ?? StoredTriggers.Describe(change.Table);
            triggers = [.. StoredTriggers.FiredBy(change).Select(spec => new BoundTrigger(change, table, spec, objects))];
            _bound.Add((change, triggers));
        }

        return triggers;
    }

    /// <summary>The changes of one kind in one table that count as one statement.</summary>
    private sealed class Round
    {
        public bool HasBegun { get; set; }

        /// <summary>The index at which the waiting triggers of its last end begin.</summary>
        public int End { get; set; }

        /// <summary>It is empty unless a trigger has transition tables.</summary>
        public List<(SqlValue[]? Old, SqlValue[]? Next)> Rows { get; } = [];

        /// <summary>True once a trigger has seen these rows. As in PostgreSQL, later actions then count as another statement.</summary>
        public bool IsShown { get; private set; }

        /// <summary>Returns null if a trigger has no transition tables.</summary>
        public TransitionTables? ShowTo(BoundTrigger trigger)
        {
            if (!trigger.Spec.HasTransitionTables())
            {
                return null;
            }

            IsShown = true;
            return new(new(trigger.Change.Table, trigger.Spec.OldTable, trigger.Spec.NewTable), Rows);
        }
    }
}
