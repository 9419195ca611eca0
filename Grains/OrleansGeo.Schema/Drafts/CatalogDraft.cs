namespace OrleansGeo.Schema.Drafts;

/// <summary>A table whose record names a draft.</summary>
/// <param name="Before">Its definition when the draft got it; null for a table that the draft has created.</param>
internal sealed record HeldTable(TableDescriptor? Before)
{
    /// <summary>The lowest schema version that its ranges are certain to accept.</summary>
    public int VersionMin { get; init; }

    /// <summary>True once no other request can write or read its newest rows.</summary>
    public bool IsExclusive { get; init; }

    /// <summary>True for a new table that has stored rows: those of the table that it replaces, or of a large write.</summary>
    public bool IsFilled { get; init; }
}

/// <summary>
/// The state of the changes of the schema by one transaction. The definitions are in the transaction, so a savepoint returns to earlier
/// ones. The holds stay until the transaction ends. See docs/adr/0052.
/// </summary>
internal sealed class CatalogDraft : ICatalogDraft
{
    private readonly GatewayServices _core;
    private readonly SortedDictionary<long, HeldTable> _held = [];
    private readonly Dictionary<long, ImmutableArray<long>> _addedIndexes = [];
    private (SystemView Shared, object Definitions, DatabaseEdits Databases, SystemView Own)? _view;
    private bool _isLost;

    /// <summary>Begins the draft of a transaction. Its end must release the locks of the transaction.</summary>
    public CatalogDraft(GatewayServices core, DatabaseRecord database, TransactionState transaction, LockHolder holder)
    {
        (_core, Database, Transaction, Holder) = (core, database, transaction, holder);
        Record = new(Convert.ToHexStringLower(core.RandomId().AsSpan()), database.Spec.Name, holder.KeepName());
        (transaction.Draft, holder.Draft) = (this, this);
    }

    public DraftRecord Record { get; private set; }

    /// <summary>The database as it was when the draft began.</summary>
    public DatabaseRecord Database { get; }

    public TransactionState Transaction { get; }

    public LockHolder Holder { get; }

    /// <summary>The temporary objects of its session; null if that has none. The catalog gets nothing of their changes.</summary>
    public ITemporaryTables? Temporary { get; set; }

    /// <summary>
    /// A timestamp at or above all writes of others to its exclusive tables, and all index entries that were built for it.
    /// </summary>
    public HlcTimestamp SettledAt { get; set; }

    /// <summary>The ids that it has taken from the counter of the cluster and not used, and how many it has taken in all.</summary>
    public (long Next, long End, int Taken) Ids { get; set; }

    /// <summary>True once the catalog has had its record.</summary>
    public bool IsStored { get; set; }

    public SystemView View
    {
        get
        {
            var (shared, definitions, databases) = (Temporary?.View ?? _core.View, Transaction.Definitions, Transaction.Databases);
            if (_view is not { } known || !ReferenceEquals(known.Shared, shared) || known.Definitions != definitions
                || known.Databases != databases)
            {
                var unchanged = _held.Where(one => !definitions.ContainsKey(one.Key)).Select(static one => one.Value.Before);
                TableDescriptor[] own = [.. definitions.Values.Concat(unchanged.OfType<TableDescriptor>()).Select(Usable)];
                _view = (shared, definitions, databases, DraftViews.With(DraftViews.With(shared, own), Record.Database, databases));
            }

            return _view.Value.Own;
        }
    }

    /// <summary>
    /// The definitions that a commit publishes, by the ids of their tables. A table that never existed for others is left out. The
    /// publication completes their <see cref="TableDescriptor.LoadedAt"/>.
    /// </summary>
    public ImmutableSortedDictionary<long, TableDescriptor> Result => Transaction.Definitions
        .SetItems(Transaction.Definitions.Where(one => HoldOf(one.Key) is { IsFilled: true })
            .Select(one => KeyValuePair.Create(one.Key, one.Value with { LoadedAt = SettledAt.Next })))
        .RemoveRange(Transaction.Definitions.Where(one => IsNew(one.Key) && DroppedTables.IsKeptName(one.Value.Spec.Name))
            .Select(static one => one.Key).Concat(Transaction.Definitions.Keys.Where(TemporaryTables.HasId)));

    /// <summary>The definitions that a commit gives to its session. No read of the past needs their history.</summary>
    public IEnumerable<TableDescriptor> TemporaryResult => Transaction.Definitions.Values
        .Where(static table => TemporaryTables.HasId(table.Id))
        .Select(static table => table with
        {
            Earlier = [],
            Lineage = table.Lineage is { } line ? line with { FilledAt = HlcTimestamp.Zero.Next } : null,
        });

    /// <summary>True if a commit changes the catalog.</summary>
    public bool HasChanges => !Transaction.Databases.IsEmpty || !Result.IsEmpty;

    /// <summary>The tables that it holds and that others know, as it has found them.</summary>
    public IEnumerable<TableDescriptor> SharedTables =>
        _held.Values.Select(static held => held.Before).OfType<TableDescriptor>().Where(static table => !TemporaryTables.HasId(table.Id));

    public bool Has(long table) => _held.ContainsKey(table) || Transaction.Definitions.ContainsKey(table);

    /// <summary>True if it has created one of its tables.</summary>
    public bool IsNew(long table) => HoldOf(table)?.Before is null;

    /// <summary>True if no other transaction has seen a table, nor one that it replaces.</summary>
    public bool HasCreated(TableDescriptor table) => Has(table.Identity) && IsNew(table.Identity);

    /// <summary>True if one of its tables has no rows but those that its transaction writes.</summary>
    public bool HasOnlyOwnRows(long table) => HoldOf(table) is null or { Before: null, IsFilled: false };

    /// <summary>Returns null unless the record of a table names this draft.</summary>
    public HeldTable? HoldOf(long table) => _held.GetValueOrDefault(table);

    public bool HoldsExclusively(long id) => HoldOf(id) is { IsExclusive: true };

    /// <summary>Returns the ids of all indexes that it has added to a table, also before a return to a savepoint.</summary>
    public ImmutableArray<long> IndexesAddedTo(long table) => _addedIndexes.GetValueOrDefault(table, []);

    /// <summary>
    /// Returns a definition of one of its tables with a version that the ranges accept. Without a minimum, it would not be sent.
    /// </summary>
    public TableDescriptor Usable(TableDescriptor table) =>
        HoldOf(table.Id) is { VersionMin: > 0 and var min } && (table.SchemaVersion < min || table.MinSchemaVersion == 0)
            ? table with { SchemaVersion = Math.Max(table.SchemaVersion, min), MinSchemaVersion = Math.Max(table.MinSchemaVersion, 1) }
            : table;

    /// <summary>True if its transaction writes or deletes rows of a table.</summary>
    public bool HasWritten(TableDescriptor table) => IndexSpans.Rows(table, null).Any(rows => Transaction.Writes.CountIn(rows) > 0);

    /// <summary>Returns the stored keys of the rows that its transaction has written to a table, without the deleted ones.</summary>
    public Key[] RowsWrittenTo(TableDescriptor table) =>
    [
        .. IndexSpans.Rows(table, null).SelectMany(Transaction.Writes.In).Where(static row => row.Value.Value is not null)
            .Select(static row => row.Key),
    ];

    /// <summary>Returns the error that ends the transaction if the draft can no longer be published; else null.</summary>
    public GeoError? FindLoss() =>
        _core.DatabaseUse.IdOf(Record.Database) != Database.Id ? DatabaseUse.Dropped(Record.Database)
        : _isLost || (IsStored && _core.View.Drafts.GetValueOrDefault(Record.Id) is not { IsAbandoned: false })
            ? OpenTransactionErrors.Conflict("the changes of the schema were rolled back: this node was cut off, or ranges were lost")
        : null;

    /// <summary>Adds definitions to its transaction. The cost does not grow with the number of earlier ones.</summary>
    public void Define(ImmutableSortedDictionary<long, TableDescriptor> changed)
    {
        foreach (var id in changed.Keys.Where(id => TemporaryTables.HasId(id) && _held.TryAdd(id, new(null) { IsExclusive = true })))
        {
            Temporary!.Add(id);
        }

        var before = Transaction.Definitions;
        Transaction.Definitions = before.SetItems(changed);
        if (_view is { } known && known.Definitions == before)
        {
            var own = DraftViews.With(known.Own, [.. changed.Values.Select(Usable)]);
            _view = known with { Definitions = Transaction.Definitions, Own = own };
        }
    }

    /// <summary>Records that it is not known what the catalog has of this draft.</summary>
    public void NoteLost() => _isLost = true;

    /// <summary>Sets <see cref="DraftRecord.Receipt"/>. The catalog gets it with the next write of the draft.</summary>
    public void NoteReceipt(DraftReceipt? receipt) => Record = Record with { Receipt = receipt };

    public void NoteAdvisorySession(long session) => Record = Record with { AdvisorySession = session };

    public void NoteHeld(long table, HeldTable held)
    {
        (_held[table], _view) = (held, null);
        UpdateTransaction();
    }

    public void NoteAdded(long table, long index) => _addedIndexes[table] = IndexesAddedTo(table).Add(index);

    /// <summary>
    /// Lets the transaction use its own definitions of the tables that it has used. Call it whenever they may have changed.
    /// </summary>
    public void UpdateTransaction()
    {
        foreach (var id in Transaction.Tables.All.Select(static table => table.Id).Where(Has).ToArray())
        {
            if ((Transaction.Definitions.GetValueOrDefault(id) ?? HoldOf(id)!.Before) is { } table)
            {
                Transaction.Tables.Replace(Usable(table));
            }
        }
    }
}
