using OrleansGeo.Transactions;

namespace OrleansGeo.Protocol;

/// <summary>
/// An open transaction that changes tables. Their records name it in their <see cref="TableHold"/>. The write that removes this record
/// releases them all. See docs/adr/0052.
/// </summary>
/// <param name="Id">16 random bytes, as hexadecimal digits.</param>
/// <param name="Database">The name of its database.</param>
/// <param name="Owner">The transaction, as its node and the search for deadlocks know it.</param>
[Encoded]
internal sealed record DraftRecord(string Id, string Database, LockOwner Owner)
{
    // The outcome must outlast every outage that can delay the publication.
    private const long RetainMs = 90L * 24 * 60 * 60 * 1_000;

    private static readonly RecordFormat<DraftRecord> s_format = new("a draft", ProtocolCodec.Write, ProtocolCodec.ReadDraftRecord);

    /// <summary>The id of the held table in which the outcome of its rows is recorded; zero until it is announced.</summary>
    public long AnchorTable { get; init; }

    /// <summary>
    /// True if a recovery after the loss of ranges needs its end. Its rows count as not committed if their range is lost.
    /// </summary>
    public bool IsAbandoned { get; init; }

    /// <summary>The schemas that it creates and drops; none until it is announced.</summary>
    public ImmutableArray<SchemaChange> Schemas { get; init; } = [];

    /// <summary>Null unless its publication is recorded under an idempotency key.</summary>
    public DraftReceipt? Receipt { get; init; }

    /// <summary>The session whose advisory locks no other may get before this draft has ended; zero for none.</summary>
    public long AdvisorySession { get; init; }

    /// <summary>The settings of databases that it changes; none until it is announced.</summary>
    [Since(4)]
    public ImmutableArray<SettingChange> Settings { get; init; } = [];

    public DatabaseEdits DatabaseEdits => new(Schemas, Settings);

    /// <summary>The version of the record, for conditional changes.</summary>
    [NotEncoded]
    public HlcTimestamp Version { get; init; }

    /// <summary>True if its rows may have committed. Until it is published, no node knows the tables of its database.</summary>
    public bool IsAnnounced => AnchorTable != 0;

    /// <summary>The name under which its rows commit.</summary>
    public RequestName Request => new(IdBytes, BodyHash: IdBytes, RetainMs);

    private ImmutableArray<byte> IdBytes => [.. Convert.FromHexString(Id)];

    public static DraftRecord Decode(ReadOnlySpan<byte> bytes, HlcTimestamp version) => s_format.Decode(bytes) with { Version = version };

    public byte[] Encode() => s_format.Encode(this, Settings.IsEmpty ? SinceAttribute.First : (byte)ClusterVersion.Fourth);

    /// <summary>Returns the write that sets <see cref="IsAbandoned"/>.</summary>
    public KeyWrite Abandon() =>
        new(WriteKind.Put, SystemKeys.Draft(Id), (this with { IsAbandoned = true }).Encode(), Precondition.VersionIs(Version));
}

/// <summary>The record that the publication of a draft leaves for a repetition of its request. Any node can write it.</summary>
/// <param name="Key">The idempotency key.</param>
/// <param name="BodyHash">The hash of the request.</param>
/// <param name="Answer">The bytes that a repetition gets; at least one.</param>
[Encoded]
internal sealed record DraftReceipt(string Key, ImmutableArray<byte> BodyHash, ImmutableArray<byte> Answer)
{
    /// <summary>Returns one whose answer only tells that the draft was published.</summary>
    public static DraftReceipt Plain(string key, ImmutableArray<byte> bodyHash) => new(key, bodyHash, [0]);
}
