using System.Runtime.ExceptionServices;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql.Definitions;

namespace OrleansGeo.Sql.Running;

/// <summary>
/// Executes subcommands as a transaction of their own, and repeats it after a conflict. The work may take longer than a request of REST,
/// so it continues after that has ended. A repetition with the same idempotency key waits for its tables, and then finds its publication.
/// </summary>
/// <param name="sql">The parts of SQL.</param>
/// <param name="request">The circumstances of the statement.</param>
/// <param name="subcommands">The subcommands.</param>
/// <param name="idempotencyKey">The key of the publication, or null.</param>
internal sealed class StatementDraft(SqlServices sql, DefinitionRequest request, Subcommand[] subcommands, string? idempotencyKey)
{
    private static readonly TimeSpan s_commitTimeout = TimeSpan.FromMinutes(1);

    private readonly GatewayServices _core = sql.Core;
    private readonly DraftReceipt? _receipt = idempotencyKey is null ? null : DraftReceipt.Plain(idempotencyKey, RowWrites.EmptyBodyHash);
    private List<string> _notices = [];

    /// <summary>Returns the notices.</summary>
    /// <exception cref="SqlException">A subcommand is refused, or rows violate it.</exception>
    /// <exception cref="StoreFailedException">The store has failed, or the request has ended first.</exception>
    public async Task<List<string>> RunAsync()
    {
        Exception? failure;
        if (request.Connection is null)
        {
            failure = await RunBeyondRequestAsync();
        }
        else
        {
            failure = await RepeatAsync(request.Scope, request.LockTimeout);
        }

        if (failure is not null)
        {
            ExceptionDispatchInfo.Throw(failure);
        }

        return _notices;
    }

    private async Task<Exception?> RunBeyondRequestAsync()
    {
        var run = new LastingRun(_core, request.Scope);
        var failure = await run.RunAsync(own => RepeatAsync(own, run.WaitMax), static unknown => new StoreFailedException(unknown));
        return failure is StoreFailedException { Error: var error } ? new StoreFailedException(LastingRun.OfWait(error)) : failure;
    }

    // Returns null after success. Another attempt under the same key may be the cause of any failure.
    private async Task<Exception?> RepeatAsync(RequestState scope, TimeSpan? lockTimeout)
    {
        Exception? failure = null;
        for (var round = 0; ; round++)
        {
            if (_receipt is not null)
            {
                var (answer, _, unread) = await sql.Drafts.Receipts.FindAsync(scope.Fork(s_commitTimeout), request.Database, _receipt);
                if (answer is not null || unread is not null)
                {
                    return Audited(unread is null ? null : new StoreFailedException(unread));
                }
            }

            if (failure is not null && (failure is not StoreFailedException { Error.Kind: GeoErrorKind.Conflict } || request.Scope.IsOver))
            {
                return Audited(failure);
            }

            if (round > 0)
            {
                await _core.BackOffAsync(scope, round);
            }

            if ((failure = await TryAsync(scope, lockTimeout)) is null)
            {
                return Audited(failure: null);
            }
        }
    }

    private Exception? Audited(Exception? failure)
    {
        var error = failure is null ? null : SqlErrors.OfFailure(failure, "");
        sql.Audit([.. subcommands.Select(static one => one.Audited)], error, request.Scope);
        return failure;
    }

    private async Task<Exception?> TryAsync(RequestState scope, TimeSpan? lockTimeout)
    {
        if (_core.View.Databases.GetValueOrDefault(request.Database) is not { } database)
        {
            return new StoreFailedException(CatalogReader.NoDatabase(request.Database));
        }

        var holder = new LockHolder(_core, scope.Began) { IsRepeatable = true, Timeout = lockTimeout, Origin = scope.Whole.Origin };
        var draft = new CatalogDraft(_core, database, NewTransactions.Begin(_core, request.Database, mayAssume: false), holder);
        var part = scope.Fork();
        try
        {
            var run = new DraftRun(sql, draft) { IsLastStatement = true };
            var times = SessionTimes.Of(request.Connection);
            _notices = await run.RunAsync(
                part, _ => new() { Subcommands = [.. subcommands], Times = times, Connection = request.Connection });
            _notices.AddRange(await run.RemoveDroppedKeysAsync(part));
            await run.MakeExclusiveAsync(part, draft.Result.Keys);

            draft.NoteReceipt(_receipt);
            var commit = part.Fork(s_commitTimeout);
            var (_, error) = await run.CommitAsync(commit, new(_core, sql.Rows, commit, draft.Transaction));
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
