namespace OrleansGeo.Protocol;

/// <summary>
/// The trace of a draft whose rows have committed. The catalog got its definitions a moment later, so a read of that moment needs this
/// record to find them. It is kept as long as the versions of the catalog.
/// </summary>
/// <param name="RowsAt">The timestamp of its rows.</param>
[Encoded]
internal sealed record DraftCommit(HlcTimestamp RowsAt)
{
    private static readonly RecordFormat<DraftCommit> s_format =
        new("the commit of a draft", ProtocolCodec.Write, ProtocolCodec.ReadDraftCommit);

    /// <summary>The timestamp of its definitions, which is the version of this record.</summary>
    [NotEncoded]
    public HlcTimestamp PublishedAt { get; init; }

    public static DraftCommit Decode(ReadOnlySpan<byte> bytes, HlcTimestamp version) =>
        s_format.Decode(bytes) with { PublishedAt = version };

    /// <summary>True if the rows of some draft had committed at a timestamp, but the catalog did not have its definitions yet.</summary>
    public static bool IsAnyBetween(SystemView view, HlcTimestamp at) => view.DraftCommits.Values.Any(commit => commit.IsBetween(at));

    /// <summary>Returns the definition that fits the rows of a table at a timestamp, given its record at that timestamp.</summary>
    /// <param name="view">A catalog in which the drafts that were announced then have ended.</param>
    /// <param name="then">The record.</param>
    /// <param name="at">The timestamp.</param>
    public static TableDescriptor DefinitionAt(SystemView view, TableDescriptor then, HlcTimestamp at) =>
        then.Hold is { Next: { } next } hold && view.DraftCommits.GetValueOrDefault(hold.Draft)?.RowsAt <= at ? next
        : HeldTables.WithoutHold(then);

    /// <summary>Does the same as <see cref="IsAnyBetween"/> for this draft.</summary>
    public bool IsBetween(HlcTimestamp at) => RowsAt <= at && at < PublishedAt;

    public byte[] Encode() => s_format.Encode(this);
}
