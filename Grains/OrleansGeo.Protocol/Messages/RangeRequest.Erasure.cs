namespace OrleansGeo.Protocol;

/// <summary>The kinds of data that <see cref="RangeOperation.ReadHistory"/> can return.</summary>
internal enum HistoryKind : byte
{
    /// <summary>All versions, also deletions.</summary>
    All = 1,

    /// <summary>The same, but not for the keys whose only version is a value.</summary>
    Changed = 2,

    /// <summary>The records of requests.</summary>
    Requests = 3,
}

/// <summary>The changes of one step of an erasure. No request may need the affected versions and records any more.</summary>
/// <param name="At">No read at or above this timestamp can see an affected version.</param>
[Encoded]
internal sealed record ErasureStep(HlcTimestamp At)
{
    /// <summary>Each of these keys loses its versions up to this one.</summary>
    public ImmutableArray<VersionPosition> Removed { get; init; } = [];

    /// <summary>These versions become deletions.</summary>
    public ImmutableArray<VersionPosition> Blanked { get; init; } = [];

    /// <summary>True if all versions of the span are removed.</summary>
    public bool RemovesAll { get; init; }

    /// <summary>These records are replaced. One with an empty outcome is removed.</summary>
    public ImmutableArray<RequestStamp> Requests { get; init; } = [];

    /// <summary>The range collects its garbage at least up to this timestamp.</summary>
    public HlcTimestamp Threshold { get; init; }

    /// <summary>See <see cref="RangeDescriptor.ErasureSeal"/>.</summary>
    public HlcTimestamp Seal { get; init; }

    public bool ChangesVersions() => RemovesAll || !Removed.IsEmpty || !Blanked.IsEmpty;

    /// <summary>Returns the part of the step that concerns a span.</summary>
    public ErasureStep Within(KeySpan span) => this with
    {
        Removed = Removed.RemoveAll(one => !span.Contains(one.Key)),
        Blanked = Blanked.RemoveAll(one => !span.Contains(one.Key)),
        Requests = Requests.RemoveAll(one => !span.Contains(one.Anchor)),
    };
}

// These need ClusterVersion.Fourth. See docs/adr/0099.
internal closed partial record RangeOperation
{
    /// <summary>Reads what the replica of the receiving node stores in the first part of a span, even if no read can see it.</summary>
    /// <param name="Span">The keys.</param>
    /// <param name="From">The <see cref="RangeOutcome.History.From"/> of the previous answer, or null.</param>
    /// <param name="At">Later versions are left out. A replica that may still get an earlier one answers that it is too fresh.</param>
    /// <param name="Kind">The kind of data to return.</param>
    [Encoded(231)]
    public sealed record ReadHistory(KeySpan Span, byte[]? From, HlcTimestamp At, HistoryKind Kind) : RangeOperation;

    /// <summary>Applies a step to a span of the range, through its log. Answered with a <see cref="RangeOutcome.Described"/>.</summary>
    [Encoded(232)]
    public sealed record Erase(KeySpan Span, ErasureStep Step) : RangeOperation;

    /// <summary>Asks whether the replicas of the receiving node have none of the data that an erasure has removed.</summary>
    /// <param name="Database">The database of the erasure.</param>
    /// <param name="Table">One of its tables. It shows the present name of the database, which a drop or an undo changes.</param>
    /// <param name="PartitionMax">Later partitions have never had the data.</param>
    /// <param name="DeletedAt">A transaction that began later knows none of the rows.</param>
    /// <param name="Seal">The seal of the erasure.</param>
    /// <param name="Purges">True if the node must also remove the data from its logs and files.</param>
    [Encoded(233)]
    public sealed record CheckErased(
        string Database, long Table, long PartitionMax, HlcTimestamp DeletedAt, HlcTimestamp Seal, bool Purges) : RangeOperation;
}

internal closed partial record RangeOutcome
{
    /// <summary>The answer to <see cref="RangeOperation.ReadHistory"/>.</summary>
    /// <param name="Versions">The versions by key, and those of a key from the newest to the oldest.</param>
    /// <param name="Requests">The records.</param>
    /// <param name="Next">The first key that is not complete.</param>
    /// <param name="From">The storage key at which to continue; null to continue with all of the next key.</param>
    /// <param name="Threshold">The replica may have collected the garbage up to this timestamp.</param>
    [Encoded(231)]
    public sealed record History(
        ImmutableArray<FoundValue> Versions, ImmutableArray<RequestStamp> Requests, Key Next, byte[]? From, HlcTimestamp Threshold)
        : RangeOutcome;

    /// <summary>The answer to <see cref="RangeOperation.CheckErased"/>: what the node still waits for, or null if it is done.</summary>
    [Encoded(233)]
    public sealed record ErasureChecked(string? Waits) : RangeOutcome;
}
