using System.Runtime.CompilerServices;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Reading;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Runs statements that are a whole transaction: a request of REST, or one statement of a connection without BEGIN. If their rows are in
/// one other region, the text is sent there, so that the whole transaction crosses the wide-area network once.
/// </summary>
internal sealed class AutocommitRunner : StatementRunner<GeoResult<SqlResults>>
{
    private readonly PartRequest _request;
    private PreparedPart? _prepared;
    private bool _isRetry;

    private AutocommitRunner(SqlServices sql, PartRequest request)
        : base(sql) => _request = request;

    private GatewayServices Core => Sql.Core;

    private RequestState Scope => _request.Scope;

    /// <summary>Returns the results or the error, after the commit.</summary>
    public static ValueTask<GeoResult<SqlResults>> RunAsync(SqlServices sql, PartRequest request) =>
        request.Whole.Sql.Connection?.Advisory is { } claim ? RunWithClaimAsync(sql, request, claim) : RetryAsync(sql, request);

    protected override void Accept(PartRequest request, PreparedPart prepared)
    {
        _prepared = prepared;
        if (request.Whole.Sql.Connection is null)
        {
            Core.SmallStatements.Note(request.Whole, prepared.IsLight && request.IsWholeText);
        }

        // A retry of the request must find its record, even if the code would not write again.
        if (prepared is { Bound: ReadBound.StrongRead, Plan.Routines.Writes: true }
            && request is { Whole: { Sql.Connection: null, Changes: true }, MayWrite: false, Scope.ForwardedAs: null })
        {
            throw CodeErrors.NeedsTransaction();
        }
    }

    // No call of another node may last as long as a request of REST that has asked for more than a minute.
    protected override bool MayMove(PartRequest request, PreparedPart prepared) => prepared.Bound is ReadBound.StrongRead
        && request is { Scope.ForwardedAs: null } and not { Scope.Deadline.MayProlong: true, Whole.Sql.Connection: null };

    protected override async Task<GeoResult<SqlResults>> MoveAsync(PartRequest request, PreparedPart prepared, RequestHome home)
    {
        // The other node takes each attempt for the first, and so would not wait.
        var admission = await AdmitAsync(request, prepared);
        return admission.Answer ?? await ForwardAsync(prepared, home);
    }

    // A locked table serves a request until its ranges refuse it, so the first attempt does not wait.
    protected override ValueTask<Admission> AdmitAsync(PartRequest request, PreparedPart prepared) =>
        _isRetry && prepared.Bound is ReadBound.StrongRead ? AwaitTablesAsync(prepared.Plan) : default;

    // An error is a result here, because the forwarder may still get an answer from the other node.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    protected override async ValueTask<GeoResult<SqlResults>> ExecuteAsync(PartRun run)
    {
        var (request, plan, meter) = (run.Request, run.Prepared.Plan, new WorkMeter(Core, run.Scope));
        Core.Advisory.NoteRunsOn(request.Whole.Sql.Connection?.Advisory, Core.Host.Self.Id);
        GeoResult<SqlResults> done;
        try
        {
            var running = OnlyReads(run) ? new QueryAttempts(run).RunAsync()
                : request.Part.Truncates ? new(new LargeTruncation(Sql, request, plan).TryDeleteAsync(run))
                : new ValueTask<GeoResult<SqlResults>>(new WriteAttempts(run) { Snapshots = Sql.Snapshots }.RunAsync());
            done = await running;
            if (RequestRecords.IsBlockMark(done))
            {
                // The block raises the versions of its tables, and must not be refused for the older ones when it is retried.
                Scope.Schema.ForgetTables();
                return await new RequestBlock(Sql, request).RunAsync();
            }
        }
        catch (Exception failure) when (request.ErrorOf(failure) is { } error)
        {
            done = Scope.Fail<SqlResults>(error);
        }

        if (done.IsOk && !request.Part.Truncates)
        {
            meter.CountTables(request, run.Prepared);
        }

        if (!run.NeedsTransaction && StatementRestart.Of(done.Error) is { Needs: StatementNeeds.Transaction })
        {
            return await ExecuteAsync(run with { NeedsTransaction = true });
        }

        return done;
    }

    private static bool OnlyReads(PartRun run) => run.Prepared.Bound is not ReadBound.StrongRead
        || (run is { NeedsTransaction: false, Request.Part.FirstWritten: null, Prepared.Plan: { LocksRows: false, CallsUseRows: false } }
            && !(run.Request.Name.IsSome && run.Prepared.Plan.SetsSequences));

    private static ValueTask<GeoResult<SqlResults>> RetryAsync(SqlServices sql, PartRequest request) => TransactionRetries.RunAsync(
        sql.Core, request.Scope, new AutocommitRunner(sql, request), static (one, round) => one.TryAsync(round));

    private static async ValueTask<GeoResult<SqlResults>> RunWithClaimAsync(SqlServices sql, PartRequest request, SqlAdvisoryClaim claim)
    {
        var holder = new LockHolder(sql.Core, request.Scope.Began) { Origin = request.Scope.Whole.Origin };
        using var advisory = new AdvisoryClient(sql.Core, claim, holder);
        try
        {
            return await RetryAsync(sql, request with { Advisory = advisory });
        }
        finally
        {
            advisory.Holder.ReleaseAll();
            holder.ReleaseAll();
        }
    }

    // Returns null after a change of the schema. The gateway would retry the whole text, and so repeat its earlier parts.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<GeoResult<SqlResults>?> TryAsync(int round)
    {
        _isRetry = round > 0;
        var result = await RunOrMoveAsync();
        if (Scope.Whole.RowsToRemove is not null)
        {
            var committedAt = _request.Part.MayChange ? result.Meta.ReadTimestamp : null;
            result = await Sql.Rows.Removal.RemoveBeforeAnswerAsync(Scope, result);
            result = result.IsOk || committedAt is not { } at ? result
                : Scope.Fail<SqlResults>(TransactionRefusals.CommittedWithoutResult(at));
        }

        var isOutdated = Scope.ForwardedAs is null && await Core.FollowSchemaAsync(Scope, result.Error);
        return isOutdated ? null : result;
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<GeoResult<SqlResults>> RunOrMoveAsync()
    {
        var view = Core.View;
        try
        {
            var done = await AttemptAsync(_request);
            if (done.IsOk && ReferenceEquals(view, Core.View) && Core.Homes.OfTables(_prepared!.Plan.Tables) is null)
            {
                KeptLookups.Note(_request, _prepared, view);
            }

            return done;
        }
        catch (RowsElsewhereException elsewhere)
        {
            return await ForwardAsync(_prepared!, elsewhere.Home);
        }
        catch (Exception failure) when (_request.ErrorOf(failure) is { } error)
        {
            // The statements may have been valid, and executed, before a table was changed.
            if (failure is SqlException && _request is { Name.IsSome: true, Part.FirstWritten: not null }
                && await FindOutcomeAsync() is { } earlier)
            {
                return earlier;
            }

            return Scope.Fail<SqlResults>(error);
        }
    }

    private async Task<GeoResult<SqlResults>?> FindOutcomeAsync()
    {
        var recorded = await Sql.Records.FindAnywhereAsync(_request);
        if (recorded is not null && !RequestRecords.IsBlockMark(recorded))
        {
            return recorded;
        }

        // The mark of a TRUNCATE may have gone with its table.
        if (recorded is null && !_request.Part.Truncates)
        {
            return null;
        }

        return await new RequestBlock(Sql, _request).FindEarlierAsync();
    }

    private async ValueTask<Admission> AwaitTablesAsync(PartPlan plan)
    {
        var timeout = SessionSettings.DurationOf(_request.Settings, SessionSettings.LockTimeout);
        var wait = new TableWait(Core, _request.Advisory?.Holder) { Timeout = timeout };
        var written = plan is { FirstWritten: not null, Routines: not null }
            ? plan.Tables
            : plan.Queries.SelectMany(static query => query.WrittenTables).Select(StoreCatalog.InfoOf);
        long[] tables = [.. plan.Tables.Select(static one => one.Id).Union(TableWait.WithLinked(Core.View, written))];
        if (wait.FindClosed(Scope, tables) is null)
        {
            return default;
        }

        return new(Answer: Scope.Fail<SqlResults>(await wait.AwaitOpenAsync(Scope, tables) ?? GatewayServices.Outdated));
    }

    // Only this node can prolong a long query. So the query restarts here if the other node has run out of time.
    private async Task<GeoResult<SqlResults>> ForwardAsync(PreparedPart prepared, RequestHome home)
    {
        var (mayBeLong, postponed) = (Scope.Deadline.MayProlong && !prepared.IsLight && !prepared.Plan.NeedsPresent, Scope.Whole.Postponed);
        var there = await ForwardOnceAsync(prepared, home);
        if (!mayBeLong || there.Error is not { Kind: GeoErrorKind.DeadlineExceeded } || Scope.Whole.Postponed != postponed)
        {
            return there;
        }

        Scope.Deadline.Prolong(evenIfOver: true);
        if (Scope.IsOver)
        {
            return there;
        }

        return await RunPlanAsync(_request, prepared, mayMove: false);
    }

    // Both nodes may execute a write, so it needs a name even without an idempotency key. Its record is then kept where its rows are.
    private Task<GeoResult<SqlResults>> ForwardOnceAsync(PreparedPart prepared, RequestHome home)
    {
        var named = _request.Name.IsSome || !_request.Part.MayChange ? _request
            : _request with { Name = RequestForwarder.NameOf(Core.RandomId()), RecordRegion = home.Region };
        var text = _request.Whole.Sql with
        {
            Text = _request.Whole.Sql.Text.Substring(_request.Part.Offset, _request.Part.Length),
            GatewayRegion = Core.Host.Self.Region,
            RecordRegion = named.RecordRegion,
        };
        var records = prepared.Plan.Tables.AddRange(prepared.Plan.Routines?.Records ?? []);
        Core.Advisory.NoteRunsOn(text.Connection?.Advisory, home.Node);
        return Core.Forwarder.RunAsync(
            Scope, home, _request.Whole with { Sql = text }, named.Name,
            [.. records.Select(static table => KeyValuePair.Create(new TableRef(table.Database, table.Spec.Name), table))],
            isOpen => RunPlanAsync(isOpen ? named : _request, prepared, mayMove: false).AsTask(),
            mayBeLarge: _request.Part.MayChange && !prepared.Plan.IsLight);
    }
}
