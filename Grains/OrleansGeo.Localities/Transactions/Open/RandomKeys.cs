namespace OrleansGeo.Localities;

/// <summary>
/// The stored keys that a transaction of several steps has not read, because they contain a value of <c>gen_random_uuid()</c> that only it
/// knows. Once its client may have seen the value, another transaction can write it. So the commit reads the keys of such values.
/// </summary>
internal sealed class RandomKeys
{
    /// <summary>Test builds only: a generated value counts as secret although the client has seen it.</summary>
    public const string BugTrustsShown = "transactions.trusts-shown-keys";

    private readonly SortedDictionary<long, List<RandomKey>> _secretByTable = [];
    private readonly List<RandomKey> _shown = [];

    /// <summary>True while the results of statements reach the client only after the commit.</summary>
    public bool AreResultsHeld { get; set; }

    public bool HasSecrets => _secretByTable.Count > 0;

    public bool HasShown => _shown.Count > 0;

    /// <summary>The estimated memory.</summary>
    public long Bytes { get; private set; }

    /// <summary>Adds a key that was not read for a new row.</summary>
    public void Add(Key stored, TableDescriptor table, ImmutableArray<Datum> row)
    {
        if (!_secretByTable.TryGetValue(table.Id, out var keys))
        {
            _secretByTable.Add(table.Id, keys = []);
        }

        keys.Add(new(stored, table, row));
        Bytes += HeapSize.EntryBytes + HeapSize.Of(stored);
    }

    /// <summary>Notes that a statement reads a table. It may return the values, or copy them to where a later statement does.</summary>
    public void NoteRead(TableDescriptor table)
    {
        if (_secretByTable.Remove(table.Id, out var keys))
        {
            _shown.AddRange(keys);
        }
    }

    /// <summary>Notes a pause or an error. The results before it are not held, and an error may show the values of any row.</summary>
    public void NoteAllShown()
    {
        _shown.AddRange(_secretByTable.Values.SelectMany(static keys => keys));
        _secretByTable.Clear();
    }

    /// <summary>Removes keys that no other transaction can write any more.</summary>
    public void Forget(Func<Key, bool> isClosed)
    {
        foreach (var keys in _secretByTable.Values.Append(_shown))
        {
            Bytes -= keys.Where(key => isClosed(key.Stored)).Sum(static key => HeapSize.EntryBytes + HeapSize.Of(key.Stored));
            keys.RemoveAll(key => isClosed(key.Stored));
        }
    }

    /// <summary>Adds the keys of shown values to the reads of the transaction. Returns null if they are free, else the error.</summary>
    public async Task<GeoError?> ReadShownAsync(GatewayServices core, OpenReads reads, RequestState scope, TransactionState transaction)
    {
        foreach (var keys in PlantedBug.Is(BugTrustsShown) ? [] : _shown.Chunk(GeoLimits.TransactionReadsMax))
        {
            var search = new NewKeySearch(core, reads, scope, transaction);
            foreach (var (stored, table, row) in keys)
            {
                var isElsewhere = table.HomeOf(stored) != core.Host.Self.Region;
                search.Add(new(stored, table, row, MayBeAssumed: false) { IsElsewhere = isElsewhere });
            }

            if ((await search.RunAsync()).Error is { } error)
            {
                return error;
            }

            if (Array.Find(keys, key => transaction.Reads.Rows[key.Stored].Version != HlcTimestamp.Zero) is { } taken)
            {
                return OpenTransactionErrors.RowChanged(core.View, transaction, taken.Stored);
            }
        }

        return null;
    }

    private sealed record RandomKey(Key Stored, TableDescriptor Table, ImmutableArray<Datum> Row);
}
