using OrleansGeo.Requests;
using OrleansGeo.Schema;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Definitions;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Executes statements in the draft of a transaction. A statement is applied to a snapshot first, which finds its mistakes and its tables.
/// Then these are held, and the rows are tested and indexed. A statement that fails leaves the definitions as they were.
/// </summary>
internal sealed class DraftRun(SqlServices sql, CatalogDraft draft)
{
    /// <summary>Test builds only: the rows of a table stay stored by a key that was dropped.</summary>
    public const string BugKeepsDroppedKey = "rewrites.keeps-dropped-key";

    private readonly GatewayServices _core = sql.Core;
    private readonly DraftHolds _holds = new(sql.Core, sql.Drafts, draft);
    private TimeSettings _times = SessionTimes.Default;
    private HlcTimestamp _now;
    private SqlConnection? _connection;

    /// <summary>The subcommands of the last plan, as the audit log names them.</summary>
    public ImmutableArray<AuditName> Changes { get; private set; } = [];

    /// <summary>True if the commit follows at once, so that closing a table early costs others nothing.</summary>
    public bool IsLastStatement { get; init; }

    /// <summary>Returns the tables whose key a draft has dropped, and whose rows are still stored by it.</summary>
    public static IEnumerable<TableDescriptor> WithDroppedKeys(CatalogDraft draft) => draft.Transaction.Definitions.Values.Where(table =>
        PrimaryKeys.IsDropped(table.Spec) && !DroppedTables.IsKeptName(table.Spec.Name)
        && !(draft.HoldOf(table.Lineage is { } line && draft.IsNew(table.Id) ? line.Predecessor : table.Id)?.Before is { } before
            && PrimaryKeys.IsDropped(before.Spec)));

    /// <summary>Rewrites these tables, and returns the notices. Call it before they are written, and before the commit.</summary>
    /// <inheritdoc cref="RunAsync" path="/exception"/>
    public async Task<List<string>> RemoveDroppedKeysAsync(RequestState scope)
    {
        var (notices, context) = (new List<string>(), DefinitionRunner.ContextOf(_core.Host.WallTime, _core.Host.Self.Region, _times));
        while (!PlantedBug.Is(BugKeepsDroppedKey) && WithDroppedKeys(draft).FirstOrDefault() is { Id: var id })
        {
            notices.AddRange(await RunAsync(
                scope, view => DefinitionPlanner.PlanWithoutKey(draft.Database.Spec, view.TableOf(id)!.Info, context)));
        }

        return notices;
    }

    /// <summary>Executes one statement, and returns its notices.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="makePlan">Plans it on a snapshot, beside the gateway's thread. It is called again if a table changes before it is
    /// held.</param>
    /// <exception cref="SqlException">The statement is wrong, or rows violate it.</exception>
    /// <exception cref="StoreFailedException">The store has failed, or the statement may not wait any longer.</exception>
    public async Task<List<string>> RunAsync(RequestState scope, Func<SystemView, DefinitionPlan> makePlan)
    {
        while (true)
        {
            // The view of the draft would hide the other table, and with it its foreign keys.
            SqlErrors.ThrowIf(draft.FindLoss() ?? DraftPublication.FindTakenName(_core.View, draft.Transaction.Definitions));
            var view = draft.View;
            var plan = await sql.Planning.RunAsync(scope, () => makePlan(view));
            (Changes, _times) = ([.. plan.Subcommands.Select(static one => one.Audited)], plan.Times);
            (_now, _connection) = (plan.Now ?? _core.Defaults.Clock.Read(), plan.Connection);
            DraftPlacement.ReplaceMoves(plan, view, draft);

            var edits = await BeginEditsAsync(scope, plan, view);
            var causes = await _core.Host.ScanBesideAsync(() => Apply(plan, edits));
            await RequireVersionAsync(scope, edits);
            var deferred = PendingDefinitions.Follow(draft.Transaction.Writes.Deferred, plan, view, edits);

            var read = edits.Work.SelectMany(static work => work.Tables).Select(static table => table.Id);
            var error = await _holds.HoldAsync(scope, view, edits.Changed.Keys.Concat(read).Concat(edits.Needed));
            if (!ReferenceEquals(error, DraftHolds.Outdated) || scope.IsOver)
            {
                SqlErrors.ThrowIf(error);
                try
                {
                    await CompleteAsync(scope, edits, causes, deferred, isAlone: plan.Subcommands.Count == 1);
                    if (!plan.IsPreparation)
                    {
                        return plan.Notices;
                    }
                }
                catch (SqlException failure) when (plan.NeedsRewrite(failure))
                {
                    return await RunAsync(scope, next => makePlan(next) is var again && again.WithRewrite is { } make ? make() : again);
                }
            }
        }
    }

    /// <summary>Holds and closes tables without a change.</summary>
    /// <param name="scope">The state of the request.</param>
    /// <param name="find">Returns their ids in a snapshot. It is called again if a table changes before it is held.</param>
    /// <exception cref="StoreFailedException">That is not possible, or the statement may not wait any longer.</exception>
    public async Task LockAsync(RequestState scope, Func<SystemView, IEnumerable<long>> find)
    {
        long[] tables;
        GeoError? error;
        do
        {
            var view = draft.View;
            tables = [.. find(view)];
            error = draft.FindLoss() ?? await _holds.HoldAsync(scope, view, tables);
        }
        while (ReferenceEquals(error, DraftHolds.Outdated) && !scope.IsOver);

        SqlErrors.ThrowIf(error ?? await _holds.MakeExclusiveAsync(scope, tables));
    }

    /// <summary>Makes those of some tables exclusive that the draft has.</summary>
    /// <exception cref="StoreFailedException">That is not possible, or the statement may not wait any longer.</exception>
    public async Task MakeExclusiveAsync(RequestState scope, IEnumerable<long> tables) =>
        SqlErrors.ThrowIf(await _holds.MakeExclusiveAsync(scope, tables));

    /// <inheritdoc cref="DraftCommitter.CommitAsync"/>
    public Task<(HlcTimestamp At, GeoError? Error)> CommitAsync(RequestState scope, SqlCommit rows)
    {
        return new DraftCommitter(_core, sql.Drafts, draft).CommitAsync(scope, CommitRowsAsync);

        async Task<(HlcTimestamp At, GeoError? Error)> CommitRowsAsync(RequestName name, Key? anchor, HlcTimestamp? notBefore)
        {
            var (at, _, error) = await rows.RunAsync(name, anchor, notBefore);
            return (at, error);
        }
    }

    private async Task<CatalogEdits> BeginEditsAsync(RequestState scope, DefinitionPlan plan, SystemView view)
    {
        var ids = plan.Subcommands.ToLookup(TemporaryStatements.IsInSession, one => one.Edit.IdsIn(draft.Database.Spec));
        if (ids.Contains(true) && draft.Temporary is null)
        {
            throw TemporaryStatements.NeedsConnection(plan.Offset);
        }

        var (firstId, error) = await _holds.TakeIdsAsync(scope, ids[false].Sum());
        SqlErrors.ThrowIf(error);
        var inputs = new DefaultInputs(_now, scope.Options.Region ?? _core.Host.Self.Region, 0);
        return new(view, draft.Database.Spec, firstId, inputs, _core.Host.Prng.Fork(0))
        {
            FirstTemporaryId = ids.Contains(true) ? _core.Temporary.TakeIds(ids[true].Sum()) : 0,
        };
    }

    // Tables that are closed one after the other can each wait for a transaction that waits for the other.
    private Task<GeoError?> ReplaceAsync(RequestState scope, RowWork.Replace work, CatalogEdits edits, DraftEvaluator evaluate)
    {
        var (now, region) = (_now, scope.Options.Region ?? _core.Host.Self.Region);
        var along = IsLastStatement ? edits.Changed.Keys
            : edits.Work.OfType<RowWork.Replace>().Where(static other => !other.CopiesRows).Select(static other => other.Former.Id);
        ImmutableArray<byte> secret = [.. _core.RandomId(), .. _core.Host.TokenSecret.Span];
        return new DraftReplacement(_core, sql.Drafts, draft, work, evaluate)
            .RunAsync(scope, along, random => DefinitionRunner.ContextOf(now, region, _times, random, secret));
    }

    private async Task RequireVersionAsync(RequestState scope, CatalogEdits edits)
    {
        foreach (var table in _core.View.Version < ClusterVersions.Newest ? edits.Changed.Values : [])
        {
            SqlErrors.ThrowIf(await DefinitionErrors.CheckVersionAsync(_core, scope, table.Spec));
        }
    }

    // Returns the subcommand of each piece of work.
    private static List<Subcommand> Apply(DefinitionPlan plan, CatalogEdits edits)
    {
        var causes = new List<Subcommand>();
        foreach (var subcommand in plan.Subcommands)
        {
            if (edits.Apply(subcommand.Edit) is { } refusal)
            {
                if (subcommand.Excuse?.Code != refusal.Code)
                {
                    throw DdlErrors.Of(refusal, subcommand.Offset);
                }

                plan.Notices.Add(subcommand.Excuse.Value.Notice);
            }

            causes.AddRange(Enumerable.Repeat(subcommand, edits.Work.Count - causes.Count));
        }

        if (edits.Finish() is { } broken)
        {
            throw DdlErrors.Of(broken, plan.Offset);
        }

        // The columns of a changed domain may need tests too.
        return [.. causes, .. edits.Work.Skip(causes.Count).Select(_ => plan.Subcommands[^1])];
    }

    private async Task CompleteAsync(
        RequestState scope, CatalogEdits edits, List<Subcommand> causes, DeferredChecks deferred, bool isAlone)
    {
        var (transaction, before) = (draft.Transaction, draft.Transaction.Mark);
        draft.Define(edits.Changed);
        transaction.Writes = transaction.Writes.With(deferred);
        transaction.Databases = transaction.Databases.Then(edits.Databases);
        draft.UpdateTransaction();
        var calls = new DraftCalls(sql, draft, before.Definitions, edits.Changed.Values, _connection);
        foreach (var (work, subcommand) in edits.Work.Zip(causes))
        {
            var validations = new DraftValidations(_core, sql.Drafts, draft, _holds, calls.EvaluateAsync);
            var error = await (work switch
            {
                RowWork.TestRows test when IsEnforced(test, subcommand) => validations.TestEnforcedAsync(scope, test),
                RowWork.TestRows test => validations.TestAsync(scope, test),
                RowWork.ContinueCounter next => new DraftCounters(_core, sql.Drafts, draft, _holds).ContinueAsync(scope, next),
                RowWork.Replace replace => ReplaceAsync(scope, replace, edits, calls.EvaluateAsync),
                _ => new DraftIndexes(_core, sql.Drafts, draft, _holds).BuildAsync(scope, (RowWork.BuildIndex)work),
            });
            if (error is not null)
            {
                transaction.ReturnTo(before);
                draft.UpdateTransaction();
                throw error.Code != DraftServices.ViolationCode ? new StoreFailedException(ErrorOf(error))
                    : (subcommand as Subcommand.Operation)?.Violation?.At(subcommand.Offset) ?? DdlErrors.Of(error, subcommand.Offset);
            }
        }

        // All writes obey a published key, unless this block has changed or written its tables.
        bool IsEnforced(RowWork.TestRows test, Subcommand subcommand) => isAlone && subcommand.Request is ValidateForeignKey
            && test.Tables.All(table => !before.Definitions.ContainsKey(table.Id) && !draft.HasWritten(table));

        static GeoError ErrorOf(GeoError error) => GatewayServices.IsOutdated(error) ? OpenTransactionErrors.TableChanged : error;
    }
}
