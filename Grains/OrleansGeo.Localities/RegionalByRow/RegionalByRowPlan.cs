using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>A row after a write.</summary>
/// <param name="Row">The row with its stored key; without a value when it was deleted.</param>
/// <param name="Before">The version before the write; zero when there was no row.</param>
internal readonly record struct RowAfterWrite(FoundValue Row, HlcTimestamp Before)
{
    /// <summary>The write created the row.</summary>
    public bool Created => Before == HlcTimestamp.Zero;
}

/// <summary>The writes of a request, and the checks under which they are valid.</summary>
internal sealed class RegionalByRowPlan
{
    /// <summary>The reason to refuse the request, with the position in the request; null without one.</summary>
    public RangeOutcome.Refused? Refusal { get; init; }

    /// <summary>
    /// The rows may change again before they are written, so the plan leaves to the ranges whatever need not be decided before.
    /// </summary>
    public bool IsContended { get; init; }

    /// <summary>The ranges decide part of the request when they write it, so its result has to be read afterwards.</summary>
    public bool MustReadResult { get; set; }

    /// <summary>The row after each write of the request.</summary>
    public List<RowAfterWrite> Written { get; } = [];

    /// <summary>The rows that the request reads.</summary>
    public List<VersionedRow?> Reads { get; } = [];

    /// <summary>The writes on stored keys. A row that moves is deleted in one partition and put into another.</summary>
    public List<KeyWrite> Writes { get; } = [];

    /// <inheritdoc cref="WritePlan.Requests"/>
    public IReadOnlyDictionary<Key, RequestName>? Requests { get; private set; }

    /// <summary>The conditions that must hold when the plan is written.</summary>
    public List<KeyCheck> Checks { get; } = [];

    /// <summary>The spans in which children of foreign keys were sought. They must not change after <see cref="ScannedAt"/>.</summary>
    public ImmutableArray<KeySpan> Spans { get; set; } = [];

    public HlcTimestamp ScannedAt { get; set; }

    /// <inheritdoc cref="ITransactionBody.Parents"/>
    public RequiredParents? Parents { get; set; }

    /// <summary>The stored keys of its rows before and after the writes. No other region has to be asked for these rows.</summary>
    public IEnumerable<Key> StoredKeys => Writes.Select(write => write.Key).Union(Checks.Select(check => check.Key));

    /// <summary>The changes of index entries. They are added to the writes and checks once all of them are known.</summary>
    public IndexChanges Entries { get; } = new();

    /// <summary>Lets the writes of the anchors carry their requests. If no row is written at an anchor, it is written as empty.</summary>
    /// <returns>All keys that are written.</returns>
    public IEnumerable<Key> Carry(IReadOnlyDictionary<Key, RequestName> requests)
    {
        var keys = Writes.Select(static write => write.Key);
        Requests = requests;
        Writes.AddRange([.. requests.Keys.Except(keys).Order().Select(KeyWrite.Nothing)]);
        return keys;
    }
}
