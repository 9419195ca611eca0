namespace OrleansGeo.Localities;

/// <summary>
/// The tables that a request uses, as it has found them in the catalog. Its operations carry the schema version of their table. A range
/// rejects a version that is too old, and the request then starts again with the newer one. Requests carry no version if no range of their
/// tables can reject one.
/// </summary>
internal sealed class RequestSchemaVersions
{
    private readonly List<TableDescriptor> _tables = [];

    /// <summary>Returns true when it can matter which version of a table a request uses.</summary>
    public static bool Matters(TableDescriptor table) =>
        table.MinSchemaVersion > 0 || !table.Spec.Indexes.IsEmpty || table.Spec.Locality is TableLocality.RegionalByRow
        || table.Spec.Expiry is not null;

    /// <summary>True when the rows of one of the tables expire.</summary>
    public bool HasExpiry { get; private set; }

    /// <summary>The tables in the order in which they were added.</summary>
    public IReadOnlyList<TableDescriptor> All => _tables;

    /// <summary>Removes all but the first tables. The request must not depend on anything that it has read from the others.</summary>
    public void KeepFirst(int count) => _tables.RemoveRange(count, _tables.Count - count);

    /// <summary>Returns the table with an id; null if the request does not use it.</summary>
    public TableDescriptor? Find(long id) => _tables.Find(table => table.Id == id);

    /// <summary>Lets the request continue with another version of a table, if it uses that table.</summary>
    public void Replace(TableDescriptor table)
    {
        if (_tables.FindIndex(one => one.Id == table.Id) is >= 0 and var position)
        {
            _tables[position] = table;
        }
    }

    /// <summary>Returns the table of a stored key if its rows expire, else null. The key may be that of an index entry.</summary>
    public TableDescriptor? ExpiringTableOf(Key key)
    {
        var partition = TableKeys.TableOf(key.Span);
        return _tables.Find(table => table.Spec.Expiry is not null && table.HomeOf(partition) is not null);
    }

    /// <summary>Adds a table. If the request has used several versions of it, the oldest one counts.</summary>
    public void Add(TableDescriptor table)
    {
        HasExpiry |= table.Spec.Expiry is not null;
        for (var i = 0; i < _tables.Count; i++)
        {
            if (_tables[i].Id == table.Id)
            {
                _tables[i] = table.SchemaVersion < _tables[i].SchemaVersion ? table : _tables[i];
                return;
            }
        }

        _tables.Add(table);
    }

    /// <summary>Returns an operation with the version of its table, if the version matters.</summary>
    /// <param name="range">The range.</param>
    /// <param name="operation">The operation.</param>
    /// <param name="isReliedOn">The answer depends on which indexes or partitions the table has.</param>
    /// <param name="isStale">The operation reads a past state. The version then matters only if the answer depends on it.</param>
    public RangeOperation WithVersion(RangeDescriptor range, RangeOperation operation, bool isReliedOn, bool isStale)
    {
        foreach (var table in _tables)
        {
            if (table.HomeOf(range.PartitionId) is not null)
            {
                return isReliedOn || (table.MinSchemaVersion > 0 && !isStale)
                    ? new RangeOperation.Versioned(table.VersionInRequests, operation)
                    : operation;
            }
        }

        return operation;
    }
}
