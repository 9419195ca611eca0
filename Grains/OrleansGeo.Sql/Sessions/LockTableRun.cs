using OrleansGeo.Requests;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Sql.Sessions;

/// <summary>
/// Executes one LOCK TABLE. The transaction closes the tables, which keeps all others out. Until all nodes are upgraded, the block also
/// takes their records in <see cref="TableLocks"/>, because a block of an older node may have only these.
/// </summary>
internal sealed class LockTableRun(SqlServices sql, SessionState state, StepDispatcher dispatcher, ExecuteSql request)
{
    /// <summary>Test builds only: a block takes records although all nodes are upgraded.</summary>
    public const string BugTakesRecords = "drafts.lock-takes-records";

    private const int RecordsMax = 1_000;

    // The wait for a record is not searched for deadlocks, so it has a limit. The records of a lost node are free by then.
    private static readonly TimeSpan s_recordWaitMax = TimeSpan.FromSeconds(15);

    /// <summary>Returns when the block has the locks.</summary>
    /// <exception cref="SqlException">The statement is wrong, or may not wait any longer.</exception>
    /// <exception cref="StoreFailedException">The caller lacks the right, or the store has failed.</exception>
    public async Task<SqlResult> RunAsync(RequestState scope, SessionAction.LockTables action)
    {
        var statement = action.Statement;
        Check(statement);
        TemporarySchema.CheckKept(scope, request.Database, request.Sql.Connection);
        if (statement.IsShared)
        {
            // No change of a table affects a block in the past.
            var locking = state.SystemTime is null ? StepAsync(action) : BlockTables.FindAsync(sql.Core, scope, request, statement);
            await locking;
            return new([], []) { Command = statement.Tag };
        }

        await StepAsync(action);
        if (sql.Core.View.Version < ClusterVersion.Fourth || PlantedBug.Is(BugTakesRecords))
        {
            await TakeRecordsAsync(scope, statement);
        }

        return new([], []) { Command = statement.Tag };
    }

    private void Check(SessionStatement.LockTable statement)
    {
        if (!state.Block.IsExplicit)
        {
            throw new SqlException(SqlStates.NoActiveTransaction, "LOCK TABLE can only be used in transaction blocks");
        }

        if (state.WantsOptimistic || state.Block.IsOptimistic)
        {
            throw SessionSettings.NotOptimistic(statement.Tag);
        }

        SqlErrors.ThrowIf(statement.IsShared ? null : CallerStore.RefusalOfWrites(request));
    }

    private async Task StepAsync(SessionAction.LockTables action)
    {
        if ((await dispatcher.RunAsync(new([action.Query], CommitCause.None, MayStream: false))).Error is { } error)
        {
            throw new StoreFailedException(SqlErrors.InText(error, request.Sql.Text, action.Query.Start));
        }
    }

    private async Task TakeRecordsAsync(RequestState scope, SessionStatement.LockTable statement)
    {
        SqlErrors.ThrowIf(await sql.Core.RefreshSystemAsync(scope));

        // Other sessions cannot use a name that the block has given.
        var catalog = StoreCatalog.OfNames(scope.SessionView, request.Database, request.Sql.Connection);
        var tables = statement.Tables.Where(name => TableResolution.TryFind(name, catalog) is not null)
            .SelectMany(name => BlockTables.TablesOf(name, catalog)).ToList();
        long[] wanted = [.. tables.Select(static table => table.Id).Where(static id => !TemporaryTables.HasId(id))
            .Except(state.Block.TableLocks?.Held ?? [])];
        if (wanted is [])
        {
            return;
        }

        var locks = state.Block.TableLocks ?? new(sql.Core.RandomId(), [], []);
        locks = locks with { Asked = [.. locks.Asked.Union(wanted)] };
        if (locks.Asked.Length > RecordsMax)
        {
            throw new SqlException(SqlStates.LimitExceeded, $"a transaction can lock {RecordsMax} tables until all nodes are upgraded");
        }

        state.NoteTableLocks(locks);
        var waitMax = statement.NoWait ? TimeSpan.Zero : SessionSettings.DurationOf(state.Changed, SessionSettings.LockTimeout);
        waitMax = waitMax <= s_recordWaitMax ? waitMax : s_recordWaitMax;
        if (await sql.TableLocks.TakeAsync(scope, wanted, locks.Owner, waitMax) is { } kept)
        {
            var name = tables.First(table => table.Id == kept).Spec.Name;
            throw new SqlException(SqlStates.LockNotAvailable, $"could not obtain lock on relation \"{name}\"");
        }

        state.NoteTableLocks(locks with { Held = locks.Held.AddRange(wanted) });
    }
}
