using Npgsql;
using OrleansGeo.Cli.Moving.Source;
using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Cli.Moving.Rows;

/// <summary>One transaction of the target that has one or more whole transactions of the source.</summary>
internal sealed class ChangeBatch(DatabaseConnection source, DatabaseConnection target, MoveState state)
{
    // Far below what a transaction keeps in memory. Above that, it would copy its tables.
    private const int WeightMax = 4 << 20;
    private const int ChangeWeight = 256;
    private const int UnchangedWeight = 64 << 10;

    private readonly Dictionary<MovedTable, TableChanges> _pending = [];
    private readonly HashSet<MovedTable> _doubted = [];
    private long _pendingWeight;
    private bool _hasBegun;

    /// <summary>True if no further transaction of the source should be added.</summary>
    public bool IsFull { get; private set; }

    /// <summary>Adds the change of a row. The changes of a large transaction are written in parts.</summary>
    public async ValueTask AddAsync(MovedTable table, Change.Row change)
    {
        if (!_pending.TryGetValue(table, out var changes))
        {
            _pending[table] = changes = TableChanges.Of(table.Source);
        }

        _pendingWeight += ChangeWeight + (change.New ?? change.Old!).Sum(WeightOf);
        changes.Add(change);
        if (_pendingWeight >= WeightMax)
        {
            IsFull = true;
            await WriteAsync();
        }
    }

    /// <summary>Removes all rows of a table.</summary>
    public async Task TruncateAsync(MovedTable table)
    {
        _pending.Remove(table);
        await BeginAsync();
        await target.ExecuteAsync($"TRUNCATE {table.Source.Sql}");
    }

    /// <summary>Commits the changes, and the name of their last transaction.</summary>
    public async Task CommitAsync(AppliedTransaction last)
    {
        await WriteAsync();
        await state.CommitAsync(target, [state.SetApplied(last), .. _doubted.Select(static table => table.Doubt())]);
    }

    private static int WeightOf(string? value) => value is Change.Unchanged ? UnchangedWeight : value?.Length ?? 0;

    // The target has no foreign keys or triggers yet, so the order of the tables does not matter.
    private async Task WriteAsync()
    {
        await BeginAsync();
        foreach (var (table, changes) in _pending)
        {
            if (!table.Remaining.IsEmpty)
            {
                await ((KeyedChanges)changes).SkipAsync(table.Remaining.Values, source);
            }

            var lines = await WriteAsync(table.Source, changes);
            if (lines.Count > 0 && !await ChangedRows.AreStoredAsync(table.Source, lines, source, target))
            {
                _doubted.Add(table);
            }
        }

        _pending.Clear();
        _pendingWeight = 0;
    }

    // Returns the inserted lines.
    private async Task<List<byte[]>> WriteAsync(SourceTable table, TableChanges changes)
    {
        List<byte[]> lines = [];
        try
        {
            lines = [.. (await changes.DeleteAsync(target)).Select(CopyLine.Encoding.GetBytes)];
            if (lines.Count > 0)
            {
                await target.WriteRowsAsync(table.CopyTarget, CopyLine.DataOf(lines));
            }

            return lines;
        }
        catch (PostgresException failed) when (MoveFailures.IsAboutRows(failed))
        {
            throw new RowsRefusedException(table, lines, failed) { IsChange = true };
        }
    }

    private async Task BeginAsync()
    {
        if (!_hasBegun)
        {
            _hasBegun = true;
            await target.ExecuteAsync(MoveState.Begin);
        }
    }
}
