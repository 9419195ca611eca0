using OrleansGeo.Requests;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>
/// Executes one LOCK TABLE. The transaction closes the tables, which keeps all others out. The block also takes their records in
/// <see cref="TableLocks"/>, which outlast a change of the schema that commits the transaction.
/// </summary>
internal sealed class LockTableRun(SqlServices sql, SessionState state, SessionTransaction transaction, ExecuteSql request)
{
    /// <summary>Test builds only: a block keeps its tables closed while it waits for one that will need them again.</summary>
    public const string BugWaitsWithTables = "drafts.lock-waits-with-tables";

    private const int TablesMax = 1_000;

    // A block releases its records right after its tables.
    private static readonly TimeSpan s_releaseTime = TimeSpan.FromSeconds(2);

    // The records of a lost node are free by then.
    private static readonly TimeSpan s_deadlockTime = TimeSpan.FromSeconds(15);

    /// <summary>Returns when the block has the locks.</summary>
    /// <exception cref="SqlException">The statement is wrong, or may not wait any longer.</exception>
    /// <exception cref="StoreFailedException">The caller lacks the right, or the store has failed.</exception>
    public async Task<SqlResult> RunAsync(RequestState scope, SessionAction.LockTables action)
    {
        var statement = action.Statement;
        Check(statement);
        TemporarySchema.CheckKept(sql.Core.View, request.Database, request.Sql.Connection);
        if (statement.IsShared)
        {
            // No change of a table affects a block in the past.
            await (state.SystemTime is null ? StepAsync(action) : BlockTables.FindAsync(sql.Core, scope, request, statement));
            return new([], []) { Command = statement.Tag };
        }

        var waitMax = statement.NoWait ? TimeSpan.Zero : SessionSettings.DurationOf(state.Changed, SessionSettings.LockTimeout);
        var closes = await sql.HasDraftsAsync(scope);

        // The wait for a record is not searched for deadlocks. So only a session that holds no other lock may wait for it without a limit.
        var isFirst = state.Block is { Transaction: null, Savepoints.IsEmpty: true, TableLocks: null or { Held.IsEmpty: true } }
            && state.Session.Link is not { HasAdvisoryLocks: true };
        await (closes ? StepAsync(action) : Task.CompletedTask);
        StepErrors.Require(await sql.Core.RefreshSystemAsync(scope));

        // Other sessions cannot use a name that the block has given.
        var catalog = StoreCatalog.OfNames(sql.Core.View, request.Database, request.Sql.Connection);
        TableInfo[] tables =
        [
            .. statement.Tables.Where(name => !closes || TableResolution.TryFind(name, catalog) is not null)
                .SelectMany(name => BlockTables.TablesOf(name, catalog)).DistinctBy(static table => table.Id),
        ];

        // A block with a record but without its table is between two of its transactions. It may need the table again before it can end.
        if (closes && isFirst && !(waitMax <= s_releaseTime) && !PlantedBug.Is(BugWaitsWithTables)
            && await TakeRecordsAsync(scope, tables, s_releaseTime) is not null)
        {
            await transaction.RollBackAsync();
            state.ForgetTransaction();
            Require(await TakeRecordsAsync(scope, tables, waitMax));
            await StepAsync(action);
        }
        else if (closes && !isFirst && !(waitMax <= s_deadlockTime) && await TakeRecordsAsync(scope, tables, s_deadlockTime) is { } kept)
        {
            throw new StoreFailedException(LockErrors.TableDeadlock(kept.Spec.Name));
        }

        Require(await TakeRecordsAsync(scope, tables, waitMax));
        return new([], []) { Command = statement.Tag };
    }

    private static void Require(TableInfo? unavailable)
    {
        if (unavailable is not null)
        {
            throw new SqlException(SqlStates.LockNotAvailable, $"could not obtain lock on relation \"{unavailable.Spec.Name}\"");
        }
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

        StepErrors.Require(statement.IsShared ? null : CallerStore.RefusalOfWrites(request));
    }

    private async Task StepAsync(SessionAction.LockTables action)
    {
        if ((await transaction.RunAsync(new([action.Query], CommitCause.None, MayStream: false))).Error is { } error)
        {
            throw new StoreFailedException(SqlErrors.InText(error, request.Sql.Text, action.Query.Start));
        }
    }

    // Returns a table whose record another block has kept for the given time; null if the block has all records.
    private async Task<TableInfo?> TakeRecordsAsync(RequestState scope, TableInfo[] tables, TimeSpan? waitMax)
    {
        long[] wanted = [.. tables.Select(static table => table.Id).Except(state.Block.TableLocks?.Held ?? [])];
        if (wanted is [])
        {
            return null;
        }

        var locks = state.Block.TableLocks ?? new(sql.Core.RandomId(), [], []);
        locks = locks with { Asked = [.. locks.Asked.Union(wanted)] };
        if (locks.Asked.Length > TablesMax)
        {
            throw new SqlException(SqlStates.LimitExceeded, $"a transaction can lock {TablesMax} tables");
        }

        state.NoteTableLocks(locks);
        if (await sql.TableLocks.TakeAsync(scope, wanted, locks.Owner, waitMax) is { } kept)
        {
            return Array.Find(tables, table => table.Id == kept);
        }

        state.NoteTableLocks(locks with { Held = locks.Held.AddRange(wanted) });
        return null;
    }
}
