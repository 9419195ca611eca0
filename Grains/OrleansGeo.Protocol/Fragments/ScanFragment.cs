using OrleansGeo.Expressions;

namespace OrleansGeo.Protocol;

/// <summary>Where the value of a column is, in a stored row or index entry.</summary>
/// <param name="Id">The column in the stored value, which takes precedence; zero if it is never there.</param>
/// <param name="KeyPosition">Its position in the key, or -1.</param>
/// <param name="Missing">Its value if it is in neither.</param>
[Encoded]
internal sealed record ColumnSource(int Id, int KeyPosition, Datum Missing)
{
    public static ColumnSource Null { get; } = new(0, -1, Datum.Null);
}

/// <summary>
/// The work that a scan does for the rows or index entries of one partition, at a replica, which has no schema. See docs/adr/0040. Pure.
/// </summary>
/// <param name="Columns">The columns that checks and program read. They name each by its position here.</param>
[Encoded]
internal sealed record ScanFragment(ImmutableArray<ColumnSource> Columns)
{
    // To decode and compile so much takes some microseconds.
    private const int CheapBytesMax = 1 << 10;

    /// <summary>The conditions of REST, all of which must hold.</summary>
    public ImmutableArray<RowCheck> Checks { get; init; } = [];

    /// <summary>Expired rows are left out; null to take them.</summary>
    public RowExpiry? Expiry { get; init; }

    /// <summary>An encoded <see cref="Fragment"/>, or null. A replica that cannot decode it returns the rows.</summary>
    public byte[]? Program { get; init; }

    /// <summary>The scan must not begin on the node's thread, because one row can take long.</summary>
    public bool IsCostly { get; init; }

    /// <summary>The answer is small, so it is worth a longer wait.</summary>
    public bool Reduces { get; init; }

    /// <summary>The returned rows have only the values of <see cref="Columns"/>.</summary>
    public bool Projects { get; init; }

    /// <summary>The scan ends when so many rows were not returned.</summary>
    public int SkippedMax { get; init; } = int.MaxValue;

    /// <inheritdoc cref="Transactions.RowScan.Within"/>
    public ImmutableArray<KeySpan> Within { get; init; } = [];

    /// <summary>
    /// The caller needs no versions, and takes up to three times the rows and bytes of its limits. So the replica may return the rows as
    /// <see cref="FragmentResult.Batches"/>, and may divide the scan among its cores.
    /// </summary>
    [Since(3)]
    internal bool InBatches { get; init; }

    /// <summary>Returns this fragment with a program; null if that is too large.</summary>
    public ScanFragment? With(Fragment program) => program.Encode() is not { } bytes ? null
        : this with { Program = bytes, IsCostly = bytes.Length > CheapBytesMax || !program.IsCheap, Reduces = program.Reduces };
}

/// <summary>The part of the answer to a scan that only a <see cref="ScanFragment"/> has.</summary>
/// <param name="Groups">The partial groups, for <see cref="FragmentGrouping.Decode"/>; null if there are none.</param>
/// <param name="Skipped">The number of rows that were read and not returned.</param>
/// <param name="UnchangedSince">The answer is the same at every timestamp from this one up to that of the scan.</param>
/// <param name="HasWholeSpan">The range holds all of the span of the request.</param>
[Encoded]
internal sealed record FragmentResult(byte[]? Groups, int Skipped, HlcTimestamp UnchangedSince, bool HasWholeSpan)
{
    /// <summary>The first row to expire of those that have passed the filter; null if none of them expires.</summary>
    [Since(3)]
    internal ExpiringRow? FirstToExpire { get; init; }

    /// <summary>The rows, unless the answer lists them one by one. See <see cref="ScanFragment.InBatches"/>.</summary>
    [Since(3)]
    internal ImmutableArray<ScanBatch> Batches { get; init; } = [];

    /// <summary>The number of rows in <see cref="Batches"/>.</summary>
    public int BatchRows => Batches.Sum(static batch => batch.Count);

    /// <summary>The number of rows that were read, besides those that the answer lists.</summary>
    public int UnlistedRows => Skipped + BatchRows;
}

/// <summary>The stored key of a row, and the time at which it expires.</summary>
[Encoded]
internal sealed record ExpiringRow(Key Key, HlcTimestamp At);
