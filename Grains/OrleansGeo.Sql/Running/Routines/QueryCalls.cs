using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Reading;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Makes the calls of routines for one run of a query or write. Their statements are a part of it: they share its timestamp and its locks,
/// and a conflict lets all begin again.
/// <para>
/// As in PostgreSQL, the statement does not see what its calls write. So the transaction has those writes only during a call of a volatile
/// routine, and from <see cref="ShowWrites"/> on. The same holds for the earlier changes of the statement, if a routine needs them.
/// </para>
/// </summary>
internal sealed class QueryCalls(PartRun run, PreparedQuery query, RequestRun outer, IStoreReads reads) : ICallSite
{
    /// <summary>Test builds only: a statement reads the rows that its calls write.</summary>
    public const string BugSeesOwnCalls = "routines.statement-sees-its-calls";

    /// <summary>Test builds only: code that has got a lock still relies on its earlier reads.</summary>
    public const string BugIgnoresNewLocks = "routines.ignores-new-locks";

    /// <summary>Test builds only: the statements of a function in a stale query read at the present time.</summary>
    public const string BugReadsAtOtherTime = "routines.reads-at-other-time";

    private (WriteBuffer Own, WriteBuffer All)? _hidden;
    private bool _hasChanges;
    private bool? _callsBelowWindow;
    private Dictionary<SqlRoutine, bool>? _needsChanges;

    // The statements of a routine enforce the foreign keys of all unchecked writes. So those of this statement wait here.
    private ImmutableList<UncheckedWrite> _unchecked = [];

    public SqlServices Sql => run.Sql;

    public PartRequest Request => run.Request;

    public required CallStack Stack { get; init; }

    public required QueryThread Thread { get; init; }

    public TransactionState? Transaction => (reads as TransactionAccess)?.State;

    public OpenBlock? Block => run.Statement?.Block;

    public bool IsOneStatement => true;

    public bool ReadsPresent => run.Prepared.Bound is ReadBound.StrongRead;

    public bool ChangesSequences => query.ChangesSequences;

    public bool IsInAction => run.Prepared.Context.IsInAction;

    public RoutineVersions Versions => field ??= new(run, query, this);

    /// <summary>Null unless the statement may fire triggers.</summary>
    public StatementTriggers? Triggers { get; set; }

    /// <summary>Takes the changes of the statement.</summary>
    public IRowSink? Sink { get; set; }

    /// <summary>True while a trigger runs that may write the tables of the statement.</summary>
    public bool AllowsOwnTables { get; set; }

    /// <summary>True if the calls are made while foreign keys are enforced.</summary>
    public bool EnforcesKeys { get; init; }

    // A window of PostgreSQL reads only as far as its frame needs. Ours may read further before it returns a row.
    private bool CallsBelowWindow => _callsBelowWindow ??= !query.WrittenTables.IsEmpty
        && query.Plan.Descendants().Any(static node => node is WindowNode && node.IsStepwise());

    /// <summary>True if the calls so far have written a stored key.</summary>
    public bool HaveWritten(Key place) => _hidden is var (own, all) && !ReferenceEquals(own.Find(place), all.Find(place));

    /// <summary>Returns the value of a call.</summary>
    /// <param name="routine">The routine.</param>
    /// <param name="arguments">The values of its inputs.</param>
    /// <param name="changes">The changes of the statement so far, or null.</param>
    /// <param name="mayWriteTable">True if the statement notices it when the routine changes one of its rows.</param>
    public async ValueTask<SqlValue> CallAsync(
        BoundRoutine routine, SqlValue[] arguments, PendingChanges? changes, bool mayWriteTable = false)
    {
        (_hasChanges, AllowsOwnTables) = (changes is { HasUnapplied: true }, false);
        await Thread.LeaveGatewayAsync();
        if (Transaction is not { Writes: var own } transaction || !routine.IsVolatile)
        {
            return await CodeHost.CallAsync(this, routine, arguments);
        }

        ShowWrites();
        if (routine.TriggerVariables is null && CallsBelowWindow && NeedsChanges(routine.Routine))
        {
            throw SqlException.Unsupported("a volatile function that uses the changed table before or in a window function");
        }

        if (_hasChanges && NeedsChanges(routine.Routine))
        {
            await changes!.ApplyEarlyAsync(Sink!);
            (_hasChanges, _unchecked) = (false, _unchecked.AddRange(transaction.Writes.Unchecked));
            transaction.Writes = transaction.Writes.With([]);
        }

        AllowsOwnTables = mayWriteTable && !_hasChanges;
        var value = await CodeHost.CallAsync(this, routine, arguments);
        if (!ReferenceEquals(own, transaction.Writes) && !PlantedBug.Is(BugSeesOwnCalls))
        {
            (_hidden, transaction.Writes) = ((own, transaction.Writes), own);
        }

        return value;
    }

    /// <summary>Gives the transaction the writes of the calls. Call it after the last read of the statement.</summary>
    public void ShowWrites()
    {
        if (_hidden is var (own, all))
        {
            if (!ReferenceEquals(own, Transaction!.Writes))
            {
                throw SqlException.Unsupported("a function that writes, beside a sequence that the transaction has restarted,");
            }

            (Transaction.Writes, _hidden) = (all, null);
        }
    }

    /// <summary>Does the same after the last change of the statement, whose foreign keys are then due.</summary>
    public void EndCalls()
    {
        ShowWrites();
        if (!_unchecked.IsEmpty)
        {
            Transaction!.Writes = Transaction.Writes.With(_unchecked.AddRange(Transaction.Writes.Unchecked));
        }
    }

    /// <inheritdoc cref="CallStack.WithMessages"/>
    public GeoError? WithMessages(Exception failure) =>
        Request.Part.Inner is null ? Stack.WithMessages(failure, Request.Whole.Sql.Connection) : null;

    public SqlResult Finish(SqlResult result) => Request.Part.Inner is null ? Stack.Finish(result, Request.Scope.Whole) : result;

    public GeoError? Obstacle() => outer.Obstacle();

    public GeoError? ChargeMemory() => outer.ChargeMemory();

    public async Task<SqlResult> ExecuteAsync(SqlText text, ScriptPart part)
    {
        FollowLocks();

        // Only the first rows show where a transaction on tables that are regional by row belongs.
        var mayLeave = run.MayLeave && Transaction is { Reads.Rows.Count: 0, Reads.Scans: 0, Writes.Count: 0 };
        var context = run.Prepared.Context;
        var began = WallTimes.Of(context.StatementUnixMicroseconds ?? context.NowUnixMicroseconds);
        if (run.Statement is { } caller)
        {
            var statement = new BlockRunner(Sql, caller.Block, run.Scope, text) { Began = began, MayLeave = mayLeave };
            var definitions = caller.Block.State.Definitions;
            var result = await caller.RunWithinAsync(statement, part);
            RequireSameTables(definitions, caller.Block.State.Definitions);
            return result;
        }

        // All statements of a call read stale rows at the timestamp of the calling one, with the definitions of that time.
        var bound = run.Prepared.Bound;
        if (!ReadsPresent && (run.Prepared.Plan.CallsUseRows || run.NeedsTransaction) && reads is Snapshot snapshot)
        {
            bound = await snapshot.FixAsync();
            bound = PlantedBug.Is(BugReadsAtOtherTime) ? new ReadBound.At(run.Core.Host.Clock) : bound;
        }

        var request = Request with
        {
            Whole = Request.Whole with { Sql = text, Bound = bound },
            Part = part,
            Now = WallTimes.Of(context.NowUnixMicroseconds),
            StatementBegan = began,
            Kept = null,
        };
        if (part.Statements[0] is DefinitionStatement shown)
        {
            return await Sql.DefineAsync(request, shown);
        }

        return await new NestedRunner(Sql, reads, mayLeave).RunAsync(request);
    }

    // PostgreSQL changes one row after the other, and a volatile function sees the earlier ones. The outline may miss that it needs them.
    public void CheckBeside(PartPlan plan)
    {
        if (!plan.Truncated.IsEmpty)
        {
            RequireUnused(plan.Truncated);
        }

        var named = _hasChanges ? plan.Queries[0].Tables : plan.Queries[0].WrittenTables;

        // Foreign keys use tables too. Their checks would miss the rows that the statement has added or removed.
        var reached = plan.Queries[0].WrittenTables.IsEmpty ? []
            : plan.UsedTables.Written.AddRange(_hasChanges && query.Command != "UPDATE" ? plan.UsedTables.Read : []);
        var shared = query.WrittenTables
            .FirstOrDefault(own => named.Any(table => table.Name == own.Name) || reached.Contains(StoreCatalog.InfoOf(own).Id));
        if (!AllowsOwnTables && shared is not null)
        {
            throw new SqlException(
                SqlStates.FeatureNotSupported,
                $"a volatile function cannot use the table \"{shared.LocalName}\" while its calling statement changes that; "
                + "use an AFTER trigger, or declare it STABLE if it only reads the rows from before the statement");
        }
    }

    // Each early change costs its own calls, so only a routine that may notice them gets them.
    private bool NeedsChanges(SqlRoutine routine)
    {
        // PostgreSQL runs the writes in WITH in another order.
        if (query.WriteCount > 1 || (query.Command == "SELECT" && routine.Syntax.Result is not { IsTrigger: true }))
        {
            return false;
        }

        if (!(_needsChanges ??= []).TryGetValue(routine, out var needs))
        {
            var catalog = StoreCatalog.OfNames(Stack.View, Request.Whole.Database, Request.Whole.Sql.Connection);
            var called = CalledRoutines.Of([routine], catalog)!;
            var own = query.WrittenTables.Select(StoreCatalog.InfoOf).ToList();
            var linked = called.Writes && query.Command != "UPDATE" ? own.SelectMany(TableWait.LinkedTo) : [];
            _needsChanges[routine] = needs = called.Effects.HasFlag(CodeEffects.ChangesSchema)
                || own.Select(static table => table.Id).Concat(linked).Intersect(called.Tables.Select(static table => table.Id)).Any();
        }

        return needs;
    }

    // At READ COMMITTED, code that has taken a lock relies on all that the former holder has committed.
    private void FollowLocks()
    {
        var hasNewLocks = (reads as TransactionAccess)?.Locks?.Transaction.TakeHasNewLocks() == true;
        if ((hasNewLocks || Stack.HasWaited) && Transaction is { Nearby: null } transaction && !PlantedBug.Is(BugIgnoresNewLocks)
            && Request.Whole.Sql.Connection is { } connection && SessionSettings.IsReadCommitted(connection.Settings))
        {
            transaction.FirstReads.Forget(rereadsKeptRows: true);

            // A pin lets a long statement end beside other writers. It stays unless the code has asked for a lock.
            transaction.FirstReads.Pinned = Stack.HasWaited || Stack.LocksRows ? null : transaction.FirstReads.Pinned;
        }

        Stack.HasWaited = false;
    }

    private void RequireSameTables(
        ImmutableSortedDictionary<long, TableDescriptor> before, ImmutableSortedDictionary<long, TableDescriptor> after)
    {
        if (!ReferenceEquals(before, after))
        {
            RequireUnused(after.Values.Where(table => !ReferenceEquals(before.GetValueOrDefault(table.Id), table))
                .Select(table => before.GetValueOrDefault(table.Id)
                    ?? (Block?.Temporary?.View ?? Sql.Core.View).TableOf(table.Id)?.Info ?? table));
        }
    }

    private void RequireUnused(IEnumerable<TableDescriptor> changed)
    {
        foreach (var table in changed)
        {
            if (query.Tables.Any(own => StoreCatalog.InfoOf(own).Id == table.Id) || (EnforcesKeys && TableWait.LinkedTo(table).Any()))
            {
                throw new SqlException(
                    SqlStates.ObjectInUse, $"a function cannot change the table \"{table.Spec.Name}\" while its calling statement uses it");
            }
        }
    }
}
