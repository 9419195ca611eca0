using System.Runtime.CompilerServices;
using OrleansGeo.Requests;
using OrleansGeo.Sql.Definitions;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Running;
using OrleansGeo.Transactions;

namespace OrleansGeo.Sql.Sessions;

/// <summary>Executes one batch of a connection on the called node, by performing the actions of its <see cref="BatchMachine"/>.</summary>
internal sealed class BatchRun(SessionServices sql, RequestState scope, ExecuteSqlBatch request)
{
    private static readonly StatementFingerprint s_commit = StatementFingerprint.Of("COMMIT");
    private static readonly SqlResult s_committed = new([], []);

    private readonly BatchMachine _machine = new(request.Batch, sql.Core.Host.Self.Region, scope.Options.SignedIn);
    private AdvisoryBatch? _advisory;

    private StepDispatcher Dispatcher => field ??= new(sql, scope, request, _machine.State);

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<GeoResult<SqlBatchAnswer>> RunAsync()
    {
        scope.Whole.OmitsToken = !request.Batch.NeedsToken;
        if (request.Batch.IsStart && await RefusalOfStartAsync() is { } refusal)
        {
            return scope.Fail<SqlBatchAnswer>(SqlErrors.WithState(refusal));
        }

        var now = sql.Core.Defaults.Clock.ReadMicros();
        var connection = sql.Connections.Begin(scope, request, _machine.State, now / 1_000);
        scope.Whole.Temporary = connection?.Temporary;
        _advisory = request.Batch.Session.Link is { HasAdvisoryLocks: true } or { Ending: not null } ? NewAdvisory() : null;
        try
        {
            for (; _machine.Next(now) is { } action; now = sql.Core.Defaults.Clock.ReadMicros())
            {
                try
                {
                    await (_advisory?.BeforeAsync(action) ?? default);
                    await PerformAsync(action);
                }
                catch (Exception failure) when (_machine.ErrorOf(failure) is { } error)
                {
                    _machine.Failed(error);
                }
            }

            await (_advisory?.EndAsync() ?? default);
        }
        finally
        {
            TemporarySessions.CleanUp(scope, _machine.State.Session);
            connection?.End(now / 1_000);
        }

        // Only a failed statement leaves such rows. An error of their removal would replace the answer with the session.
        scope.Whole.RowsToRemove = null;
        return Finish(scope, request.Batch, _machine.ToAnswer(sql.Core.Host.Self.Id.Value));
    }

    /// <summary>Ends the cursors of a block that has ended, and returns the answer with the reason of a cancellation.</summary>
    public static GeoResult<SqlBatchAnswer> Finish(RequestState scope, SqlBatch batch, SqlBatchAnswer answer)
    {
        if (answer.Session is { Block: null, Link.Cursors: { } cursors })
        {
            cursors.EndBlock(isCommitted: answer.Error is null && !batch.EndsWithError);
        }

        return scope.Ok(scope.Whole.IsCancelled && answer.Error is { } late
            ? answer with { Error = SessionErrors.OfCancelled(late, batch.Session.Link?.Ending) }
            : answer);
    }

    private async Task<GeoError?> RefusalOfStartAsync()
    {
        try
        {
            var (database, refusal) = await sql.Preparer.FindDatabaseAsync(scope, request.Database);
            _machine.State.Start(database?.Spec.SessionDefaults ?? SqlSession.NoSettings);
            return refusal;
        }
        catch (SqlException failure)
        {
            return SqlErrors.Of(failure, "");
        }
    }

    private ValueTask PerformAsync(SessionAction action) => action switch
    {
        SessionAction.Parse parse => ParseAsync(parse.Text),
        SessionAction.Run run => RunAsync(run),
        SessionAction.AdmitWrite write => Admit(write.Query),
        SessionAction.AdmitDefinition admit => AdmitAsync(admit.Definition),
        SessionAction.FindSystemTime find => FindSystemTimeAsync(find),
        SessionAction.DescribeCopy copy => DescribeAsync(copy.Query),
        SessionAction.Define define => DefineAsync(define),
        SessionAction.LockTables locking => LockTablesAsync(locking),
        SessionAction.UsePrepared use => new(new PreparedStatements(sql, _machine).UseAsync(PartOf(use.Sql, use.Part), use.Statement)),
        SessionAction.UseCursor use => UseCursorAsync(use),
        SessionAction.Deallocate deallocate => DeallocateAsync(deallocate.Result),
        SessionAction.RollBack => new(Dispatcher.RollBackAsync()),
        SessionAction.ReleaseRows release => ReleaseRowsAsync(release.Result),
        SessionAction.ReleaseTables release => new(sql.TableLocks.ReleaseAsync(release.Locks)),
        _ => throw new ArgumentOutOfRangeException(nameof(action)),
    };

    private async ValueTask ParseAsync(string text) => _machine.Parsed(
        (await sql.Scripts.ParseAsync(scope, text, isPart: true, SessionSettings.StatementTimeoutOf(_machine.State.Changed)))[0]);

    private async ValueTask UseCursorAsync(SessionAction.UseCursor use) =>
        _machine.Completed(await new CursorStatements(sql, request, _machine.State, Dispatcher).ExecuteAsync(use));

    private ValueTask DeallocateAsync(SqlResult result)
    {
        new PreparedStatements(sql, _machine).Deallocate(result);
        return default;
    }

    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private async ValueTask RunAsync(SessionAction.Run run)
    {
        var meter = new WorkMeter(sql.Core, scope);
        if (run.Queries is [{ TakesAdvisoryLocks: true }])
        {
            _advisory ??= NewAdvisory();
        }

        var outcomes = await (_advisory?.RunAsync(run, Dispatcher) ?? Dispatcher.RunAsync(run));
        if (outcomes.Restart?.Needs.HasFlag(StatementNeeds.TemporarySchema) == true && !_machine.State.IsReadOnly)
        {
            sql.Temporary.Prepare(scope, _machine.State);
        }

        var isUnfinished = outcomes is { IsPaused: true } or { Restart: not null };
        for (var i = 0; i < (isUnfinished ? outcomes.Results.Length : run.Queries.Length); i++)
        {
            var hasSucceeded = i < outcomes.Results.Length && run.Commit == CommitCause.None;
            var query = run.Queries[i];
            sql.Truncations.Add(scope, request.Database, query.Part, hasSucceeded ? null : outcomes.Error, query.Sql.Connection);
        }

        Count(meter, run, outcomes);
        if (run.Queries is [{ Part.Cursor: { } cursor }] && outcomes is { Error: null, Restart: null })
        {
            outcomes = await new CursorDeclaration(sql, request, _machine.State, cursor).FinishAsync(Dispatcher, run, outcomes);
        }

        _machine.Ran(run, outcomes);
    }

    // A commit that follows statements in one step is a part of their cost. If it fails, the last of them has the error.
    private void Count(WorkMeter meter, SessionAction.Run run, QueryOutcomes outcomes)
    {
        if (run is { Queries: [], Commit: CommitCause.Statement })
        {
            meter.Count(sql.Statements, request.Database, [s_commit], static one => one, outcomes.Error is null ? [s_committed] : []);
            return;
        }

        var executed = Math.Min(run.Queries.Length, outcomes.Results.Length + (outcomes.Error is null ? 0 : 1));
        var succeeded = outcomes.Error is null ? executed : Math.Max(0, executed - 1);
        meter.Count<SessionQuery>(
            sql.Statements, request.Database, run.Queries.AsSpan(..executed), static query => query.Part.Statements[0].Fingerprint,
            outcomes.Results.AsSpan()[..succeeded]);
    }

    private async Task<SqlResult> CountAsync(SqlStatement statement, Func<RequestState, Task<SqlResult>> define)
    {
        var (meter, result) = (new WorkMeter(sql.Core, scope), default(SqlResult));
        try
        {
            return result = await Dispatcher.DefineAsync(define);
        }
        finally
        {
            meter.Count(sql.Statements, request.Database, [statement], static one => one.Fingerprint, result is null ? [] : [result]);
        }
    }

    private async ValueTask FindSystemTimeAsync(SessionAction.FindSystemTime find)
    {
        if (find.Statement is SessionStatement.SetModes { ImportsSnapshot: true, Modes.AsOfSystemTime: LiteralSyntax id })
        {
            await SnapshotImport.AdmitAsync(sql.Core, scope, _machine.State, id);
        }

        _machine.FoundSystemTime(await sql.Preparer.FindSystemTimeAsync(PartOf(find.Sql, find.Part), find.Statement));
    }

    private ValueTask Admit(SessionQuery write)
    {
        var refusal = CallerStore.RefusalOfWrites(RequestOf(write.Sql));
        if (refusal is not null)
        {
            sql.Truncations.Add(scope, request.Database, write.Part, refusal, write.Sql.Connection);
        }

        _machine.Admitted(refusal);
        return default;
    }

    private async ValueTask AdmitAsync(SessionAction.Define define)
    {
        var (state, part) = (_machine.State, PartOf(define.Sql, define.Part));
        var isTemporary = TemporaryStatements.NeedsBlock(scope.SessionView, request.Database, state.Session, define.Statement, define.Sql);
        var refusal = isTemporary ? CallerStore.RefusalOfWrites(part.Whole) : RefusalOfPermanent();
        var place = DefinitionPlace.Alone;
        if (refusal is null && !state.IsReadOnly)
        {
            var mayDraft = define.Statement is not DatabaseStatement
                || await DraftSettings.ArePossibleAsync(sql.Core, scope, request.Database);
            place = !mayDraft ? DefinitionPlace.Alone
                : isTemporary ? DefinitionPlace.InBlock
                : request.Batch.Session.Link is { HasAdvisoryLocks: true } ? DefinitionPlace.UnderLocks
                : DefinitionPlace.WithOthers;
            sql.Temporary.Admit(scope, state, request.Database, define);

            // Only a draft can change temporary tables. Without one, the statement is about a permanent table.
            refusal = isTemporary && place == DefinitionPlace.Alone ? RefusalOfPermanent() : null;
        }

        _machine.AdmittedDefinition(refusal, place);

        GeoError? RefusalOfPermanent() => DefinitionRunner.RefusalOf(sql.DefinitionOf(part), define.Statement);
    }

    private async ValueTask DescribeAsync(SessionQuery copy)
    {
        if (_machine.State.Session is { MayHaveDraft: true } session)
        {
            var described = await sql.Descriptions.DescribeAsync(scope.Fork(), new(request.Database, session, copy.Sql.Text, []));
            var text = request.Batch.Commands[copy.Command].Text;
            _machine.AskForData(
                described.Value?.Copy ?? throw new StoreFailedException(SqlErrors.InText(described.Error!, text, copy.Start)));
            return;
        }

        try
        {
            var prepared = await sql.Preparer.PrepareAsync(PartOf(copy.Sql, copy.Part));
            _machine.AskForData(CopyRows.FormOf(prepared.Plan.Queries[0].Copy!));
        }
        catch (SqlException failure)
        {
            throw new SqlException(failure.State, failure.Message, copy.Start + failure.Offset);
        }
    }

    private async ValueTask DefineAsync(SessionAction.Define define)
    {
        var connection = define.Sql.Connection!;
        scope.Whole.Sequences = null;
        try
        {
            var result = await CountAsync(
                define.Statement, part => sql.DefineAsync(PartOf(define.Sql, define.Part) with { Scope = part }, define.Statement));
            _machine.Defined(result, sql.Core.View.Applied.Value);
        }
        catch (StoreFailedException failure) when (connection.CurrentValues is null
            && StatementRestart.Of(failure.Error)?.Needs.HasFlag(StatementNeeds.CurrentValues) == true)
        {
            // A value for the existing rows reads currval. The statement has had no effect.
            connection = CurrentValues.With(connection, _machine.State.Session);
            await DefineAsync(define with { Sql = define.Sql with { Connection = connection } });
        }
    }

    private async ValueTask LockTablesAsync(SessionAction.LockTables locking)
    {
        locking = locking with { Query = _advisory?.WithClaim(locking.Query) ?? locking.Query };
        var run = new LockTableRun(sql, _machine.State, Dispatcher, RequestOf(locking.Sql));
        _machine.Completed(await CountAsync(locking.Statement, part => run.RunAsync(part, locking)));
    }

    private async ValueTask ReleaseRowsAsync(SqlResult result)
    {
        SqlErrors.ThrowIf((await Dispatcher.RunAsync(new([], CommitCause.None, MayStream: false))).Error);
        _machine.Completed(result);
    }

    // The session had no locks when DISCARD ALL was executed before.
    private AdvisoryBatch NewAdvisory()
    {
        _machine.State.TakeHasDiscarded();
        return new(sql, scope, request, _machine.State);
    }

    private ExecuteSql RequestOf(SqlText text) => new(request.Database, text, ReadBound.Strong);

    private PartRequest PartOf(SqlText text, ScriptPart part) => new(scope, RequestOf(text), part, RequestName.None);
}
