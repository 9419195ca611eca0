namespace OrleansGeo.Sql.Execution;

/// <summary>Computes the key by which a row finds its candidates in <see cref="KeyedRows"/>.</summary>
internal sealed class KeyReader(Evaluator[] parts)
{
    /// <summary>
    /// Returns null if a part fails. The full condition may never evaluate that part for this row, so the failure is no error here.
    /// </summary>
    public SqlValue[]? Read(Frame frame, SqlValue[] row)
    {
        try
        {
            var key = new SqlValue[parts.Length];
            for (var i = 0; i < key.Length; i++)
            {
                key[i] = frame.Evaluate(parts[i], row);
            }

            return key;
        }
        catch (SqlException error) when (error.IsCausedByRow())
        {
            frame.Run.Spend(64 * StatementRun.RowWorkBytes);
            return null;
        }
    }
}

/// <summary>A hash table of rows for an equality. A key with a null matches nothing, and an unknown key may match everything.</summary>
internal sealed class KeyedRows(KeyComparer comparer, MemoryBudget.Reservation memory)
{
    private readonly Dictionary<SqlValue[], List<int>> _byKey = new(comparer);
    private readonly List<int> _unknown = [];

    public Batch Rows { get; } = [];

    /// <summary>Adds a row. The caller has counted the memory of the row itself.</summary>
    public void Add(SqlValue[] row, SqlValue[]? key)
    {
        if (key is null)
        {
            _unknown.Add(Rows.Count);
        }
        else if (_byKey.TryGetValue(key, out var equal))
        {
            equal.Add(Rows.Count);
        }
        else if (!Array.Exists(key, part => part.IsNull))
        {
            memory.Add((2 * KeyComparer.EntryBytes) + MemoryBudget.BytesOf(key));
            _byKey[key] = [Rows.Count];
        }

        Rows.Add(row);
    }

    /// <summary>Returns the indexes of the rows that may match.</summary>
    public IEnumerable<int> Find(SqlValue[]? key) => key is null ? Enumerable.Range(0, Rows.Count)
        : !_byKey.TryGetValue(key, out var equal) ? _unknown
        : _unknown.Count == 0 ? equal : equal.Concat(_unknown);
}
