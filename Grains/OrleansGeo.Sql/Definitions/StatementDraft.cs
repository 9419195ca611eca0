using System.Runtime.ExceptionServices;
using OrleansGeo.Schema.Drafts;

namespace OrleansGeo.Sql;

/// <summary>
/// Executes steps as a transaction of their own, and repeats it after a conflict. The work may take longer than a request of REST, so it
/// continues after that has ended. A repetition with the same idempotency key waits for its tables, and then finds its publication.
/// </summary>
/// <param name="sql">The parts of SQL.</param>
/// <param name="request">The circumstances of the statement.</param>
/// <param name="steps">The steps.</param>
/// <param name="idempotencyKey">The key of the publication, or null.</param>
internal sealed class StatementDraft(SqlServices sql, DefinitionRequest request, DefinitionStep[] steps, string? idempotencyKey)
{
    // The rest is for the answer that a table was not free in time.
    private const double WaitingShare = 0.8;

    private static readonly TimeSpan s_commitTimeout = TimeSpan.FromMinutes(1);

    private readonly GatewayServices _core = sql.Core;
    private List<string> _notices = [];

    /// <summary>Returns the notices.</summary>
    /// <exception cref="SqlException">A step is refused, or rows violate it.</exception>
    /// <exception cref="StoreFailedException">The store has failed, or the request has ended first.</exception>
    public async Task<List<string>> RunAsync()
    {
        var failure = await (request.Connection is null ? RunBeyondRequestAsync() : RepeatAsync(request.Scope, request.LockTimeout));
        if (failure is not null)
        {
            ExceptionDispatchInfo.Throw(failure);
        }

        return _notices;
    }

    private async Task<Exception?> RunBeyondRequestAsync()
    {
        var (scope, time) = (request.Scope, request.Scope.Remaining.Duration());
        var own = DefinitionRunner.BeyondRequest(_core, scope);
        try
        {
            var failure = await RepeatAsync(own, time * WaitingShare).WaitAsync(time, _core.Host.Time, scope.Cancellation);
            scope.Join([own]);
            return failure is StoreFailedException { Error: var error } && LockErrors.IsUnavailable(error)
                ? new StoreFailedException(GatewayServices.Deadline("other transactions kept a table until the end; nothing was changed"))
                : failure;
        }
        catch (Exception late) when (late is TimeoutException or OperationCanceledException)
        {
            return StepErrors.Unknown(
                "the request has ended, but the statement continues, and takes effect whole or not at all; check the table later"
                + (idempotencyKey is null ? "" : ", or repeat the request with the same idempotency key"));
        }
    }

    // Returns null after success. Another attempt under the same key may be the cause of any failure.
    private async Task<Exception?> RepeatAsync(RequestState scope, TimeSpan? lockTimeout)
    {
        Exception? failure = null;
        for (var round = 0; ; round++)
        {
            var (wasPublished, unread) = idempotencyKey is null ? (false, null)
                : await sql.Drafts.FindPublicationAsync(scope.Fork(s_commitTimeout), request.Database, idempotencyKey);
            if (wasPublished || unread is not null)
            {
                return Audited(unread is null ? null : new StoreFailedException(unread));
            }

            if (failure is not null && (failure is not StoreFailedException { Error.Kind: GeoErrorKind.Conflict } || request.Scope.IsOver))
            {
                return Audited(failure);
            }

            await (round == 0 ? Task.CompletedTask : _core.BackOffAsync(scope, round));
            if ((failure = await TryAsync(scope, lockTimeout)) is null)
            {
                return Audited(failure: null);
            }
        }
    }

    private Exception? Audited(Exception? failure)
    {
        var error = failure is null ? null : SqlErrors.OfFailure(failure, "");
        // TruncateAudit logs that statement.
        var changes = steps.Where(static step => step.Request is not TableReplacement.Truncate).Select(static step => step.Audited);
        sql.Audit([.. changes], error, request.Scope);
        return failure;
    }

    private async Task<Exception?> TryAsync(RequestState scope, TimeSpan? lockTimeout)
    {
        if (_core.View.Databases.GetValueOrDefault(request.Database) is not { } database)
        {
            return new StoreFailedException(CatalogReader.NoDatabase(request.Database));
        }

        var holder = new LockHolder(_core, scope.Began) { IsRepeatable = true, Timeout = lockTimeout };
        var (draft, part) = (new CatalogDraft(_core, database, SqlTransaction.Begin(_core, request.Database, false), holder), scope.Fork());
        try
        {
            var run = new DraftRun(sql, draft) { IsLastStatement = true };
            _notices = await run.RunAsync(part, _ => new DefinitionPlan { Steps = [.. steps] });
            _notices.AddRange(await run.RemoveDroppedKeysAsync(part));
            await run.MakeExclusiveAsync(part, draft.Result.Keys);

            var commit = part.Fork(s_commitTimeout);
            var (_, error) = await run.CommitAsync(commit, new(_core, sql.Rows, commit, draft.Transaction), idempotencyKey);
            part.Join([commit]);
            return error is null ? null : new StoreFailedException(error);
        }
        catch (Exception failure) when (failure is SqlException or StoreFailedException)
        {
            return failure;
        }
        finally
        {
            scope.Join([part]);
            holder.ReleaseAll();
            await sql.Drafts.Recovery.EndAsync(draft.Record.Id);
        }
    }
}
