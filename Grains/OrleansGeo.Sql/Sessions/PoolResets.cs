using OrleansGeo.Requests;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Sql.Sessions;

/// <summary>
/// Executes the statements with which a pool resets a connection. Npgsql sends them before each use, and they cost more than a select by
/// key. A second reset changes nothing, unless the session has changed since the first. So it gets the same answer without being executed.
/// </summary>
internal sealed class PoolResets(SessionServices sql)
{
    /// <summary>Executes a batch with <see cref="SqlBatch.IsReset"/>.</summary>
    public ValueTask<GeoResult<SqlBatchAnswer>> RunAsync(RequestState scope, ExecuteSqlBatch request) =>
        request.Batch.Session.Link?.LastReset is KeptReset kept && ChangesNothing(request.Batch, kept)
            ? new(Repeat(scope, request, kept))
            : RunAndKeepAsync(scope, request);

    private static bool ChangesNothing(SqlBatch batch, KeptReset kept) =>
        batch is { Session: { Block: null } session, Commands: [var command] } && command.Text == kept.Text
        && (session.Settings, session.Sequences) == (kept.Answer.Session.Settings, kept.Answer.Session.Sequences)
        && session.Link is
        { HasAdvisoryLocks: false, Cursors: null, Prepared: null or { Count: 0 }, Ending: null, IsInLastTransaction: false };

    private async ValueTask<GeoResult<SqlBatchAnswer>> RunAndKeepAsync(RequestState scope, ExecuteSqlBatch request)
    {
        var result = await new BatchRun(sql, scope, request).RunAsync();
        if (result.Value is { Error: null, IsPaused: false, Session: { Block: null, Link: { } link }, Commands: [var results] } answer
            && request.Batch.Session.Block is null)
        {
            var text = request.Batch.Commands[0].Text;
            var queries = (await sql.Scripts.ParseAsync(scope, text, isPart: true))[0].Statements.Zip(results.Items)
                .Where(static one => one.First is QueryStatement).ToArray();
            link.LastReset = new KeptReset(
                text, answer with { Reported = SqlSession.NoSettings }, [.. queries.Select(static one => one.First)],
                [.. queries.Select(static one => one.Second with { Work = default })]);
        }

        return result;
    }

    // The lists of sessions and statements show it as if it were executed.
    private GeoResult<SqlBatchAnswer> Repeat(RequestState scope, ExecuteSqlBatch request, KeptReset kept)
    {
        var (session, now) = (request.Batch.Session, sql.Core.Host.WallTime.WallMillis);
        session = kept.Queries.Length == 0 || session.RoundTrips == 0 ? session : session with { RoundTrips = 0 };
        scope.Whole.OmitsToken = !request.Batch.NeedsToken;
        sql.Connections.Begin(scope, request, new(session), now)?.End(now);
        new WorkMeter(sql.Core, scope)
            .Count<SqlStatement>(sql.Statements, request.Database, kept.Queries, static one => one.Fingerprint, kept.QueryResults);
        return scope.Ok(kept.Answer with { Session = session });
    }

    private sealed record KeptReset(string Text, SqlBatchAnswer Answer, SqlStatement[] Queries, SqlResult[] QueryResults);
}
