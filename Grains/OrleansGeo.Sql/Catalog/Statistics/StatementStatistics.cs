using System.Runtime.InteropServices;
using OrleansGeo.Reports;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Catalog;

/// <summary>
/// The figures of the statements that this node was called with, in bounded memory. When it is full, the statements with the fewest recent
/// calls and the least recent time are dropped. Used on the gateway's thread. See docs/adr/0061.
/// </summary>
internal sealed class StatementStatistics(string region)
{
    /// <summary>The number of short statements that fit.</summary>
    public const int EntriesMax = 2_000;

    // The weight of an entry is the length of its text, but at least this.
    private const int WeightMin = 500;
    private const int WeightMax = EntriesMax * WeightMin;

    private readonly Dictionary<EntryKey, StatementEntry> _entries = [];
    private int _weight;

    /// <summary>Returns the id under which the statements of a database are kept; null if there is no such database.</summary>
    public static long? IdOf(SystemView view, string database) =>
        view.Databases.GetValueOrDefault(database)?.Id ?? (database == CatalogSnapshot.DefaultDatabase ? 0 : null);

    /// <summary>Returns the entry of a statement. It allocates only for a new one.</summary>
    public StatementEntry EntryOf(long databaseId, string database, StatementFingerprint statement)
    {
        if (_entries.TryGetValue(new(databaseId, statement.Id), out var entry))
        {
            return entry;
        }

        entry = new(new(database, statement.Text));
        _weight += WeightOf(entry);
        if (_weight > WeightMax)
        {
            DropTenth();
        }

        return _entries[new(databaseId, statement.Id)] = entry;
    }

    /// <summary>Returns the figures of one database, or of all for null.</summary>
    public Listing<StatementFigures> Report(long? database) => new(
    [
        .. _entries.Where(one => (database ?? one.Key.Database) == one.Key.Database)
            .Select(one => one.Value.ToFigures(one.Key.Database, one.Key.Id, region)),
    ]);

    /// <summary>Discards figures, and returns their number. Null stands for all databases, or for all statements.</summary>
    public int Clear(string? database, long? statement)
    {
        var before = _entries.Count;
        foreach (var (key, entry) in _entries.ToArray())
        {
            if ((database ?? entry.Name.Database) == entry.Name.Database && (statement ?? key.Id) == key.Id)
            {
                Remove(key, entry);
            }
        }

        return before - _entries.Count;
    }

    private static int WeightOf(StatementEntry entry) => Math.Max(entry.Name.Text.Length, WeightMin);

    // The others age, so that a statement that is no longer sent is dropped in the end.
    private void DropTenth()
    {
        foreach (var (key, entry) in _entries.OrderBy(static one => (one.Value.Usage, one.Key.Database, one.Key.Id)).ToArray())
        {
            entry.Usage *= 0.95;
            if (_weight > WeightMax - (WeightMax / 10))
            {
                Remove(key, entry);
            }
        }
    }

    private void Remove(EntryKey key, StatementEntry entry)
    {
        _entries.Remove(key);
        _weight -= WeightOf(entry);
    }

    [StructLayout(LayoutKind.Auto)]
    private readonly record struct EntryKey(long Database, long Id);
}

/// <summary>The figures of one statement on one node. See <see cref="StatementFigures"/>.</summary>
internal sealed class StatementEntry(NamedStatement name)
{
    private long _calls;
    private long _errors;
    private long _rows;
    private long _rowsRead;
    private long _retries;
    private double _totalMs;
    private double _minMs;
    private double _maxMs;
    private double _squaredMs;
    private double _errorMs;
    private double _roundTrips;

    public NamedStatement Name => name;

    /// <summary>Decides which entries are dropped. An execution adds one, and one for each of its milliseconds.</summary>
    public double Usage { get; set; }

    /// <summary>Counts an execution. It has no result if it has failed.</summary>
    public void Add(SqlResult? result, double ms, double roundTrips, int retries)
    {
        Usage += 1 + ms;
        _retries += retries;
        if (result is null)
        {
            (_errors, _errorMs) = (_errors + 1, _errorMs + ms);
            return;
        }

        (_minMs, _maxMs) = (_calls++ == 0 ? ms : Math.Min(_minMs, ms), Math.Max(_maxMs, ms));
        (_totalMs, _squaredMs, _roundTrips) = (_totalMs + ms, _squaredMs + (ms * ms), _roundTrips + roundTrips);
        AddRows(result);
    }

    /// <summary>Counts the rows of a result. Of one that is sent in pieces, only the last piece knows them.</summary>
    public void AddRows(SqlResult result) => (_rows, _rowsRead) = (_rows + (result.RowCount ?? 0), _rowsRead + result.Work.RowsRead);

    public StatementFigures ToFigures(long database, long id, string region) => new(database, id, name.Text)
    {
        Calls = _calls,
        Errors = _errors,
        Rows = _rows,
        RowsRead = _rowsRead,
        Retries = _retries,
        TotalMs = _totalMs,
        MinMs = _minMs,
        MaxMs = _maxMs,
        SquaredMs = _squaredMs,
        ErrorMs = _errorMs,
        Regions = _calls == 0 ? [] : [new(region, _calls, _roundTrips, _totalMs)],
    };
}
