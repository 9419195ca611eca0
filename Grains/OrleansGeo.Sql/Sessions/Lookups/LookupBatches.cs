using System.Runtime.CompilerServices;
using OrleansGeo.Requests;
using OrleansGeo.Sql.Reading;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Sql.Sessions;

/// <summary>
/// Executes the batches of <see cref="LookupRun"/>s, on the gateway's thread: reads the row, and counts the statement. The batch has no
/// decisions to make, because the same one has succeeded with this catalog and these settings. Whatever else happens, it is left to a
/// <see cref="BatchRun"/>.
/// </summary>
internal sealed class LookupBatches(SessionServices sql)
{
    // A larger result needs the limits and the pieces of the node.
    private const long ResultBytesMax = 1L << 20;

    private readonly GatewayServices _core = sql.Core;

    /// <summary>Returns the lookup that has sent a batch, if this node can execute it now; else null.</summary>
    public LookupRun? Take(RequestState scope, ExecuteSqlBatch request) =>
        LookupRun.Take(scope, request) is { } run && ReferenceEquals(run.View, _core.View)
        && scope.Options.Link is { HasAdvisoryLocks: false, Ending: null } && _core.Homes.OfTables(run.Kept.Plan.Tables) is null
            ? run
            : null;

    /// <summary>Executes that lookup.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<GeoResult<SqlBatchAnswer>> RunAsync(RequestState scope, ExecuteSqlBatch request, LookupRun run)
    {
        var (state, meter, plan) = (new SessionState(request.Batch.Session), new WorkMeter(_core, scope), run.Kept.Plan);
        if (SessionSettings.StatementTimeoutOf(state.Changed) is { } timeout && timeout < scope.Remaining)
        {
            scope.Deadline.SetRemaining(timeout);
        }

        var now = _core.Host.WallTime.WallMillis;
        var connection = sql.Connections.Begin(scope, request, state, now);
        state.Enter(run.Kept.Part.Statements[0], now * 1_000);
        (scope.Whole.OmitsToken, scope.Whole.Names.OfAttempt) = (!request.Batch.NeedsToken, run.View.Tables);
        var (found, error) = (default(FoundValue), default(GeoError));
        try
        {
            found = await new Snapshot(_core, sql.Rows, scope, ReadBound.Strong, tables: []).FindAsync(run.Search);
        }
        catch (StoreFailedException failure) when (scope.IsOver)
        {
            error = failure.Error;
        }
        catch (Exception failure) when (failure is StoreFailedException or TimestampNeededException)
        {
            // The batch begins again below.
        }
        finally
        {
            connection?.End(_core.Host.WallTime.WallMillis);
        }

        var isLarge = (long?)found?.Value?.Length * plan.Results[0].Types.Length > ResultBytesMax;
        if (error is null && (found is null || isLarge || scope.Whole.RowsToRemove is not null))
        {
            scope.Schema.ForgetTables();
            scope.Whole.RowsToRemove = null;
            return await new BatchRun(sql, scope, request).RunAsync();
        }

        var (results, statement) = (new BatchResults(request.Batch), run.Kept.Part.Statements[0]);
        var result = error is null ? ResultOf(plan, run.Accept(found), meter.WorkSince(retriesBefore: 0)) : null;
        meter.Count(sql.Statements, request.Database, [statement], static one => one.Fingerprint, result is null ? [] : [result]);
        if (result is null)
        {
            results.Fail(0, error!);
        }
        else
        {
            meter.CountLookup(request.Database, plan);
            results.Add(0, ParserNotices.AddTo(result, statement), state.Changed);
        }

        state.NoteSeen(StepDispatcher.SeenBy(_core, scope, hasWritten: false));
        state.NoteQueries(hasQueried: false, scope.Cost.RoundTrips);
        state.End(isCommitted: error is null);
        return BatchRun.Finish(scope, request.Batch, results.ToAnswer(state, _core.Host.Self.Id.Value));
    }

    private static SqlResult ResultOf(PartPlan plan, SqlEncodedRows rows, SqlWork work) => new(plan.Results[0].ForConnections, [])
    {
        Encoded = rows,
        Command = plan.Queries[0].Command,
        RowCount = rows.Messages.Length,
        Work = work,
    };
}
