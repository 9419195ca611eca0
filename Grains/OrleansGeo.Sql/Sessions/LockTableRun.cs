using OrleansGeo.Requests;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>Executes one LOCK TABLE, and notes its tables in the block. See <see cref="TableLocks"/>.</summary>
internal sealed class LockTableRun(SqlServices sql, SessionState state, ExecuteSql request)
{
    private const int TablesMax = 100;

    /// <summary>Returns when the block has the locks.</summary>
    /// <exception cref="SqlException">The statement is wrong, or may not wait any longer.</exception>
    /// <exception cref="StoreFailedException">The caller lacks the right, or the store has failed.</exception>
    public async Task<SqlResult> RunAsync(RequestState scope, SessionStatement.LockTable statement)
    {
        if (!state.Block.IsExplicit)
        {
            throw new SqlException(SqlStates.NoActiveTransaction, "LOCK TABLE can only be used in transaction blocks");
        }

        if (state.WantsOptimistic || state.Block.IsOptimistic)
        {
            throw SessionSettings.NotOptimistic(statement.Tag);
        }

        if ((CallerStore.RefusalOfWrites(request) ?? await sql.Core.RefreshSystemAsync(scope)) is { } error)
        {
            throw new StoreFailedException(error);
        }

        var catalog = new StoreCatalog(sql.Core.View, request.Database, HlcTimestamp.Max, sql.Core.Host.Self.Region);
        var waitMax = statement.NoWait ? TimeSpan.Zero : SessionSettings.DurationOf(state.Changed, SessionSettings.LockTimeout);
        foreach (var name in statement.Tables)
        {
            if (state.Session.MayHaveDraft && catalog.FindTable(name.Name.Text) is null && await ExistsInBlockAsync(scope, name))
            {
                continue;
            }

            var table = StoreCatalog.InfoOf(TableResolution.Find(name, catalog));
            var locks = state.Block.TableLocks ?? new(sql.Core.RandomId(), [], []);
            locks = locks.Asked.Contains(table.Id) ? locks
                : locks.Asked.Length < TablesMax ? locks with { Asked = locks.Asked.Add(table.Id) }
                : throw new SqlException(SqlStates.LimitExceeded, $"a transaction can lock {TablesMax} tables", name.Offset);
            state.NoteTableLocks(locks);
            if (!locks.Held.Contains(table.Id))
            {
                state.NoteTableLocks(await sql.TableLocks.TryTakeAsync(scope, table.Id, locks.Owner, waitMax)
                    ? locks with { Held = locks.Held.Add(table.Id) }
                    : throw new SqlException(SqlStates.LockNotAvailable, $"could not obtain lock on relation \"{table.Spec.Name}\""));
            }
        }

        return new([], []) { Command = statement.Tag };
    }

    // No other session can use a name that the block has given.
    private async Task<bool> ExistsInBlockAsync(RequestState scope, TableSyntax table)
    {
        var query = $"SELECT 1 FROM \"{table.Name.Text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
        return (await sql.Descriptions.DescribeAsync(scope.Fork(), new(request.Database, state.Session, query, []))).IsOk;
    }
}
