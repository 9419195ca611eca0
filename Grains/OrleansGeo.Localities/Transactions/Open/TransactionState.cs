namespace OrleansGeo.Localities;

/// <summary>The writes of an open transaction at one moment, the number of parents that they require, and its changed objects.</summary>
internal readonly record struct WriteMark(
    WriteBuffer Writes, int Parents, ImmutableSortedDictionary<long, TableDescriptor> Definitions, DatabaseEdits Databases)
{
    /// <summary>The searches for children on which the writes rely.</summary>
    public ImmutableList<AbsentChildren> ChildSearches { get; init; } = [];

    /// <inheritdoc cref="TransactionState.Truncated"/>
    public ImmutableHashSet<long> Truncated { get; init; } = [];
}

/// <summary>
/// The reads and the pending writes of an open transaction. Its reads are checked again at the commit. No other request has to wait for it
/// before, unless a <see cref="TransactionLocks"/> takes locks for it. Pure.
/// </summary>
internal sealed class TransactionState
{
    /// <summary>Test builds only: a key that was assumed to be free is not checked if the transaction deletes its row again.</summary>
    public const string BugTrustsAssumed = "transactions.trusts-assumed";

    private readonly TransactionBegin _begin;
    private readonly List<TransactionSavepoint> _savepoints = [];
    private KeyBlockUse? _keyBlocks;

    public TransactionState(TransactionHandle handle, string database, TransactionBegin begin)
    {
        (Handle, Database, _begin, Reads) = (handle, database, begin, new(this));
        IdleTimeout = begin.IdleTimeout ?? GeoLimits.IdleTimeoutDefault;
    }

    public TransactionHandle Handle { get; }

    public string Database { get; }

    public TrackedReads Reads { get; }

    public FirstReads FirstReads { get; } = new();

    public TransactionSavepoints Savepoints => new(this, _savepoints);

    public TransactionLimits Limits { get; init; } = TransactionLimits.OfSteps;

    /// <summary>
    /// Whether keys of new rows and new unique values are taken as free, which saves their reads. Only for a caller that can execute the
    /// transaction again, and that reports nothing unless it has committed.
    /// </summary>
    public bool MayAssume { get; init; }

    /// <summary>True while a statement that fits into memory must stay there, although a large write would be faster.</summary>
    public bool DeclinesLargeWrites { get; set; }

    /// <summary>True once a commit had an unknown outcome. A later commit that fails does not show what happened to that one.</summary>
    public bool IsInDoubt { get; set; }

    /// <summary>The key without a row beside which its commit is recorded; null for the first written key.</summary>
    public Key? Anchor { get; set; }

    public bool IsStrict => _begin.Isolation == TransactionIsolation.Strict;

    public bool IsReadOnly => _begin.ReadOnly || _begin.AsOf is not null;

    /// <summary>The timestamp at which the user wants it to read; null when it chooses one.</summary>
    public HlcTimestamp? AsOf => _begin.AsOf;

    /// <summary>How long it may be idle before it ends.</summary>
    public TimeSpan IdleTimeout { get; }

    /// <summary>The timestamp at which all reads are valid; null before the first read.</summary>
    public HlcTimestamp? ReadAt { get; set; }

    /// <summary>The tables that its block has truncated.</summary>
    public ImmutableHashSet<long> Truncated { get; set; } = [];

    /// <summary>True if its conflicts have the facts of SQL about the other transaction.</summary>
    public bool NamesWriters { get; init; }

    /// <summary>The tables that it uses, each as it was when the transaction first used it.</summary>
    public RequestSchemaVersions Tables { get; init; } = new();

    /// <summary>The rows that it is going to write.</summary>
    public WriteBuffer Writes { get; set; } = WriteBuffer.Empty;

    /// <summary>The tables that it has created, changed or dropped, by their ids. A dropped one has its kept name.</summary>
    public ImmutableSortedDictionary<long, TableDescriptor> Definitions { get; set; } =
        ImmutableSortedDictionary<long, TableDescriptor>.Empty;

    /// <summary>The schemas and settings of databases that it has changed.</summary>
    public DatabaseEdits Databases { get; set; } = DatabaseEdits.None;

    /// <summary>The catalog with its <see cref="Definitions"/>; null until its first change of the schema.</summary>
    public ICatalogDraft? Draft { get; set; }

    /// <summary>Returns the reason why it must not commit, or null. It is asked when its writes can no longer be missed.</summary>
    public Func<RequestState, Task<GeoError?>>? Fence { get; set; }

    /// <summary>Null unless it is one statement, which may move a tenant with many rows.</summary>
    public LargeMove? LargeMove { get; set; }

    /// <summary>The switch that its commit includes; null for none.</summary>
    public ICommittedSwitch? Switch { get; set; }

    /// <summary>The parents of the rows that it writes.</summary>
    public RequiredParents Parents { get; private set; } = new();

    /// <summary>The parents that show where all their followers are; see <see cref="TenantReads"/>. Null for none.</summary>
    public RequiredParents? LocatedParents { get; set; }

    /// <summary>The searches for children that are not among its <see cref="TrackedReads.Spans"/>.</summary>
    public ImmutableList<AbsentChildren> ChildSearches { get; set; } = [];

    /// <summary>Null unless a statement runs whose foreign keys take locks.</summary>
    public TransactionLocks? Locks { get; set; }

    /// <summary>True if one request runs and commits it. The locks of that request then hold its parents.</summary>
    public bool EndsWithRequest { get; set; }

    /// <summary>The <see cref="RowStamp"/> of all rows that it writes; null until a statement has shown it.</summary>
    public uint? Stamp { get; set; }

    /// <summary>Null unless it both takes random keys as free and answers its client before the commit.</summary>
    public RandomKeys? RandomKeys { get; set; }

    public KeyBlockUse KeyBlocks => _keyBlocks ??= new();

    /// <summary>True if it must not commit before <see cref="KeyBlockReads.SettleAsync"/>.</summary>
    public bool UsesKeyBlocks => _keyBlocks is { IsPending: true };

    /// <summary>Null unless it reads at a timestamp that newer versions do not move, and takes no locks before its commit.</summary>
    public NearbyReads? Nearby { get; set; }

    /// <summary>A merge into a row that must exist. A transaction that has one reads and writes nothing else.</summary>
    public KeyWrite? Patch { get; set; }

    /// <summary>The estimated memory of all its keys and values.</summary>
    public long Bytes =>
        Reads.Bytes + FirstReads.Bytes + Parents.Bytes + Writes.HeapBytes + Writes.Deferred.Bytes + (RandomKeys?.Bytes ?? 0)
        + Savepoints.Bytes + (_keyBlocks?.Bytes ?? 0) + (LocatedParents?.Bytes ?? 0);

    /// <summary>The moment to which <see cref="ReturnTo"/> can return.</summary>
    public WriteMark Mark => new(Writes, Parents.Count, Definitions, Databases) { ChildSearches = ChildSearches, Truncated = Truncated };

    /// <summary>Undoes the writes since a moment. The reads stay.</summary>
    public void ReturnTo(WriteMark mark)
    {
        (Writes, Definitions, Databases, ChildSearches) = (mark.Writes, mark.Definitions, mark.Databases, mark.ChildSearches);
        Truncated = mark.Truncated;
        Parents.KeepFirst(mark.Parents);
        _keyBlocks?.Reopen();
    }

    /// <summary>True if the commit writes a key, and so compares its version with the one that was read.</summary>
    public bool IsCheckedByWrite(Key key) => Writes.Find(key) is { } row && WriteOf(key, row) is not null;

    /// <summary>Releases all reads and writes, because the transaction has ended.</summary>
    public void Clear()
    {
        Reads.Clear();
        FirstReads.Clear();
        _savepoints.Clear();
        (Writes, Parents, ChildSearches, RandomKeys, _keyBlocks) = (WriteBuffer.Empty, new(), [], null, null);
        LocatedParents = null;
    }

    /// <summary>
    /// Returns the write of the commit; null for the deletion of a key that had no row. An assumed key is always written, because only its
    /// write checks it. So is an entry that may be stored, which <see cref="IncompleteIndexEntries"/> also deletes where it is absent.
    /// </summary>
    public KeyWrite? WriteOf(Key key, WrittenRow row) => (row, Reads.Rows.GetValueOrDefault(key)) switch
    {
        ({ Value: { } value, IsEntry: false, KeepsStamp: false }, _) when Stamp is { } stamp =>
            new(WriteKind.Put, key, RowStamp.Add(value, stamp), Precondition.None),
        ({ Value: { } value }, _) => new(WriteKind.Put, key, value, Precondition.None),
        (_, { IsAssumed: true }) when !PlantedBug.Is(BugTrustsAssumed) => KeyWrite.Nothing(key),
        ({ IsEntry: true }, _) => row.IsNewEntry ? null : KeyWrite.Nothing(key),
        (_, { } read) when read.Version == HlcTimestamp.Zero => null,
        (_, null) => null,
        _ => new(WriteKind.Delete, key, default, Precondition.None),
    };
}
