using OrleansGeo.Transactions;

namespace OrleansGeo.Sql;

/// <summary>
/// Executes the statements of one transaction where their rows are. The called node binds them to learn their tables. If those are at home
/// in one other region, it sends the text there, so that the whole transaction crosses the wide-area network once. Tables that are regional
/// by row have no home. A transaction on them is sent on if the first rows that it needs are in one other region.
/// </summary>
internal sealed class TransactionRunner(SqlServices sql, GatewayServices core, RowServices rows, Preparer preparer)
{
    // A conflict gives the request a position in the queue of the row, and others wait while it pauses.
    private const int RoundsWithoutPause = 2;

    private readonly RequestRecords _records = new(core, rows);

    public ValueTask<GeoResult<SqlResults>> RunAsync(PartRequest request) =>
        request.Whole.Sql.Connection?.Advisory is { } claim ? RunWithClaimAsync(request, claim) : RepeatAsync(request);

    /// <summary>Repeats a transaction that no client has seen. An attempt gets its number, and returns null to ask for another.</summary>
    public async ValueTask<T> RepeatAsync<TState, T>(RequestState scope, TState state, Func<TState, int, ValueTask<T?>> attempt)
        where T : class
    {
        for (var round = 0; ; round++)
        {
            if (await attempt(state, round) is { } ended)
            {
                return ended;
            }

            core.Host.Metrics?.Retried("transaction");
            scope.AddRetry();
            scope.Whole.Messages = default;
            await (round < RoundsWithoutPause ? Task.CompletedTask : core.BackOffAsync(scope, round - RoundsWithoutPause));
        }
    }

    private ValueTask<GeoResult<SqlResults>> RepeatAsync(PartRequest request) => RepeatAsync(
        request.Scope, (Runner: this, Request: request), static (one, round) => one.Runner.TryWithSchemaAsync(one.Request, round));

    private async ValueTask<GeoResult<SqlResults>> RunWithClaimAsync(PartRequest request, SqlAdvisoryClaim claim)
    {
        var holder = new LockHolder(core, request.Scope.Began) { Origin = request.Scope.Origin };
        using var advisory = new AdvisoryClient(core, claim, holder);
        try
        {
            return await RepeatAsync(request with { Advisory = advisory });
        }
        finally
        {
            advisory.Holder.ReleaseAll();
            holder.ReleaseAll();
        }
    }

    // The gateway would follow a change of the schema with the whole text, and so repeat the earlier parts.
    private async ValueTask<GeoResult<SqlResults>?> TryWithSchemaAsync(PartRequest request, int round)
    {
        var (scope, result) = (request.Scope, await AttemptAsync(request, isRepeated: round > 0));
        if (scope.RowsToRemove is not null)
        {
            var committedAt = request.Part.MayChange ? result.Meta.ReadTimestamp : null;
            result = await rows.Removal.RemoveBeforeAnswerAsync(scope, result);
            result = result.IsOk || committedAt is not { } at ? result
                : scope.Fail<SqlResults>(TransactionRefusals.CommittedWithoutResult(at));
        }

        return scope.ForwardedAs is null && await core.FollowSchemaAsync(scope, result.Error) ? null : result;
    }

    private async ValueTask<GeoResult<SqlResults>> AttemptAsync(PartRequest request, bool isRepeated)
    {
        PreparedPart part;
        var view = core.View;
        try
        {
            part = await preparer.PrepareAsync(request);
        }
        catch (Exception failure) when (request.ErrorOf(failure) is { } error)
        {
            // The statements may have been valid, and executed, before a table was changed.
            var mayBeRecorded = failure is SqlException && request is { Name.IsSome: true, Part.FirstWritten: not null };
            return (mayBeRecorded ? await FindOutcomeAsync(request) : null) ?? request.Scope.Fail<SqlResults>(error);
        }

        if (request.Whole.Sql.Connection is null)
        {
            core.SmallStatements.Note(request.Whole, part.IsLight && request.IsWholeText);
        }

        var refusal = request.RefusalOf(part.Plan);
        if (refusal is null && isRepeated && part.Bound is ReadBound.StrongRead)
        {
            refusal = await AwaitOpenAsync(request, part.Plan);
        }

        if (refusal is not null)
        {
            return request.Scope.Fail<SqlResults>(refusal);
        }

        // No call of another node may last as long as a request of REST that has asked for more than a minute.
        var mayLeave = request is { Scope.ForwardedAs: null, Part.CallsAdvisoryFunctions: false }
            and not { Scope.MayProlong: true, Whole.Sql.Connection: null }
            && part is { Bound: ReadBound.StrongRead, Plan.ReadsRows: true };
        if (mayLeave && core.Homes.OfTables(part.Plan.Tables) is { } home)
        {
            return await ForwardAsync(request, part, home);
        }

        try
        {
            var done = await RunHereAsync(request, part, mayLeave && !part.Plan.HasRegionalTable);
            if (done.IsOk && ReferenceEquals(view, core.View))
            {
                KeptLookups.Note(request, part, view);
            }

            return done;
        }
        catch (RowsElsewhereException elsewhere)
        {
            return await ForwardAsync(request, part, elsewhere.Home);
        }
    }

    private async Task<GeoResult<SqlResults>?> FindOutcomeAsync(PartRequest request) =>
        (request.Part.Truncates ? await new RequestBlock(sql, request).FindEarlierAsync() : null)
        ?? await _records.FindAnywhereAsync(request);

    // Returns null unless a table is closed. Such a table serves a request until its ranges refuse it, so the first attempt does not wait.
    private async Task<GeoError?> AwaitOpenAsync(PartRequest request, PartPlan plan)
    {
        var settings = request.Whole.Sql.Connection?.Settings ?? SqlSession.NoSettings;
        var timeout = SessionSettings.DurationOf(settings, SessionSettings.LockTimeout);
        var wait = new TableWait(core, request.Advisory?.Holder) { Timeout = timeout };
        var written = plan is { FirstWritten: not null, Routines: not null }
            ? plan.Tables
            : plan.Queries.SelectMany(static query => query.WrittenTables).Select(StoreCatalog.InfoOf);
        long[] tables = [.. plan.Tables.Select(static one => one.Id).Union(TableWait.WithLinked(core.View, written))];
        return wait.FindClosed(request.Scope, tables) is null ? null
            : await wait.AwaitOpenAsync(request.Scope, tables) ?? GatewayServices.Outdated;
    }

    private Task<GeoResult<SqlResults>> ForwardAsync(PartRequest request, PreparedPart part, RequestHome home) =>
        request.Scope.MayProlong && !part.IsLight && !part.Plan.NeedsPresent
            ? ForwardLongAsync(request, part, home)
            : ForwardOnceAsync(request, part, home);

    // Only this node can prolong the query. So it begins again here if the other node has run out of time.
    private async Task<GeoResult<SqlResults>> ForwardLongAsync(PartRequest request, PreparedPart part, RequestHome home)
    {
        var (scope, postponed) = (request.Scope, request.Scope.Whole.Postponed);
        var there = await ForwardOnceAsync(request, part, home);
        if (there.Error is not { Kind: GeoErrorKind.DeadlineExceeded } || scope.Whole.Postponed != postponed)
        {
            return there;
        }

        scope.Prolong(evenIfOver: true);
        return scope.IsOver ? there : await RunHereAsync(request, part, mayLeave: false);
    }

    // Both nodes may execute a write, so it needs a name even without an idempotency key. Its record is then kept where its rows are.
    private Task<GeoResult<SqlResults>> ForwardOnceAsync(PartRequest request, PreparedPart part, RequestHome home)
    {
        var named = request.Name.IsSome || !request.Part.MayChange ? request
            : request with { Name = RequestForwarder.NameOf(core.RandomId()), RecordRegion = home.Region };
        var text = request.Whole.Sql with
        {
            Text = request.Whole.Sql.Text.Substring(request.Part.Offset, request.Part.Length),
            GatewayRegion = core.Host.Self.Region,
            RecordRegion = named.RecordRegion,
        };
        var records = part.Plan.Tables.AddRange(part.Plan.Routines?.Records ?? []);
        core.Advisory.NoteRunsOn(text.Connection?.Advisory, home.Node);
        return core.Forwarder.RunAsync(
            request.Scope, home, request.Whole with { Sql = text }, named.Name,
            [.. records.Select(static table => KeyValuePair.Create(new TableRef(table.Database, table.Spec.Name), table))],
            isOpen => RunHereAsync(isOpen ? named : request, part, mayLeave: false).AsTask(),
            mayBeLarge: request.Part.MayChange && !part.Plan.IsLight);
    }

    // An error is a result here, because the forwarder may still get an answer from the other node.
    private async ValueTask<GeoResult<SqlResults>> RunHereAsync(PartRequest request, PreparedPart part, bool mayLeave)
    {
        core.Advisory.NoteRunsOn(request.Whole.Sql.Connection?.Advisory, core.Host.Self.Id);
        using var memory = sql.Memory.Open(request.Scope);
        var run = new PartRun(sql, request, part, memory) { MayLeave = mayLeave };
        try
        {
            if (request.Part.Truncates)
            {
                return await new LargeTruncation(sql, request, part.Plan).RunAloneAsync(new(run, _records), this);
            }

            var meter = new WorkMeter(core, request.Scope);
            var done = request.Part.FirstWritten is null && !part.Plan.LocksRows && !(request.Name.IsSome && part.Plan.SetsSequences)
                && !part.Plan.CallsUseRows
                ? await new QueryAttempts(run).RunAsync()
                : await new WriteAttempts(run, _records) { Snapshots = sql.Snapshots }.RunAsync(this);
            if (done.IsOk)
            {
                meter.CountTables(request, part);
            }

            return done;
        }
        catch (Exception failure) when (request.ErrorOf(failure) is { } error)
        {
            return request.Scope.Fail<SqlResults>(error);
        }
    }
}

/// <summary>The first rows that a transaction needs are in one other region, where it should run. It has done nothing yet.</summary>
internal sealed class RowsElsewhereException(RequestHome home) : Exception("the rows of the transaction are in another region")
{
    public RequestHome Home => home;
}
