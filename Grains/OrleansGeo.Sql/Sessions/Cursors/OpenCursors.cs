using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Running;

namespace OrleansGeo.Sql.Sessions;

/// <summary>A cursor with all rows of its query.</summary>
/// <param name="facts">Its row of pg_cursors.</param>
/// <param name="columns">The columns of its query.</param>
/// <param name="pages">The rows.</param>
internal sealed class OpenCursor(CursorFacts facts, ImmutableArray<SqlResultColumn> columns, CursorPages pages)
{
    private const int ColumnBytes = 64;

    public CursorFacts Facts => facts;

    public ImmutableArray<SqlResultColumn> Columns => columns;

    public CursorPages Pages => pages;

    public CursorPosition Position { get; } = new(pages.Count, facts.Syntax.CanScroll);

    public long Bytes { get; } = pages.Bytes + (sizeof(char) * facts.Statement.Length) + (ColumnBytes * columns.Length);

    /// <summary>The number of savepoints before it. A return to one of them closes it. Null once its transaction has committed.</summary>
    public int? Savepoints { get; set; }

    public required CursorSettings Settings { get; init; }

    /// <summary>A setting of its query that has another value now, or had one at its commit; else null.</summary>
    public string? ChangedSetting { get; set; }

    /// <summary>True until its last FETCH or MOVE has succeeded. A later one would skip the rows that the client has not got.</summary>
    public bool HasFailed { get; set; }
}

/// <summary>The cursors of a connection, which follow its transactions and savepoints. See docs/adr/0063.</summary>
internal sealed class OpenCursors : ISqlCursors
{
    private const int CountMax = 1_000;
    private const long BytesMax = 64L << 20;

    private readonly SortedDictionary<string, OpenCursor> _byName = new(StringComparer.Ordinal);

    public long Bytes { get; private set; }

    public IReadOnlyCollection<OpenCursor> All => _byName.Values;

    /// <summary>The monotonic time at which a cursor last showed the open transaction that its client is not idle.</summary>
    public long UsedBlockAt { get; set; }

    /// <summary>Returns the cursors of a session; null if it never had one.</summary>
    public static OpenCursors? Of(SqlSession session) => (OpenCursors?)session.Link?.Cursors;

    public OpenCursor? Find(string name) => _byName.GetValueOrDefault(name);

    public ImmutableArray<SqlResultColumn>? ColumnsOf(string name) => Find(name)?.Columns;

    /// <summary>Adds a cursor with a new name.</summary>
    /// <exception cref="SqlException">The connection has no room for it.</exception>
    public void Add(OpenCursor cursor)
    {
        if (_byName.Count >= CountMax || Bytes + cursor.Bytes > BytesMax)
        {
            throw new SqlException(
                SqlStates.LimitExceeded, $"a connection can have {CountMax} cursors with {BytesMax >> 20} MiB of memory; close some");
        }

        _byName.Add(cursor.Facts.Syntax.Name, cursor);
        Bytes += cursor.Bytes;
    }

    public bool Close(string name)
    {
        if (!_byName.Remove(name, out var cursor))
        {
            return false;
        }

        Bytes -= cursor.Bytes;
        cursor.Pages.Dispose();
        return true;
    }

    /// <summary>Takes the settings before a statement, or before the end of a batch.</summary>
    public void Follow(ImmutableSortedDictionary<string, string> settings)
    {
        foreach (var cursor in All.Where(static cursor => cursor.Savepoints is not null))
        {
            cursor.ChangedSetting = cursor.Settings.FindChanged(settings);
        }
    }

    /// <summary>Closes the cursors that an executed statement has ended.</summary>
    public void Follow(SqlResult result)
    {
        if (result.Command is "DISCARD ALL" or "CLOSE CURSOR ALL")
        {
            Dispose();
        }
        else if (result.Command is "COMMIT")
        {
            EndBlock(isCommitted: true);
        }
        else if (result is { Command: "ROLLBACK", Savepoints: { } kept })
        {
            CloseWhere(cursor => cursor.Savepoints >= kept);
        }
        else if (result.Savepoints is { } count)
        {
            // The cursors of a released savepoint belong to the one before it.
            foreach (var cursor in All.Where(cursor => cursor.Savepoints > count))
            {
                cursor.Savepoints = count;
            }
        }
    }

    public void EndBlock(bool isCommitted)
    {
        if (_byName.Count == 0)
        {
            return;
        }

        CloseWhere(cursor => cursor.Savepoints is not null
            && !(isCommitted && cursor is { Facts.Syntax.IsHoldable: true, HasFailed: false }));
        foreach (var cursor in All)
        {
            cursor.Savepoints = null;
        }
    }

    /// <summary>Closes all cursors.</summary>
    public void Dispose() => CloseWhere(static _ => true);

    private void CloseWhere(Func<OpenCursor, bool> hasEnded)
    {
        foreach (var cursor in All.Where(hasEnded).ToList())
        {
            Close(cursor.Facts.Syntax.Name);
        }
    }
}
