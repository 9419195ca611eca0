namespace OrleansGeo.Sql;

/// <summary>
/// The commit of a <see cref="SqlTransaction"/>. A conflict is not the outcome of its request, which is executed again. Its results are
/// known before, so the coordinator makes none.
/// </summary>
internal sealed class RequestBody(OpenBody open) : ITransactionBody
{
    public WritePlan Plan => open.Plan;

    public bool IsStrict => false;

    public ImmutableArray<Key> ReadOnlyKeys => open.ReadOnlyKeys;

    public ImmutableArray<KeySpan> Spans => open.Spans;

    public ReferenceChecks? References => open.References;

    public ImmutableArray<Key> LockedKeys => open.LockedKeys;

    public Func<RequestState, Task<GeoError?>>? Fence { get; init; }

    public bool ChecksAreGuards => true;

    public HlcTimestamp ExpiresAt => open.ExpiresAt;

    /// <summary>The answer in the record that the commit has found; empty if it has found none.</summary>
    public ImmutableArray<byte> EarlierAnswer { get; private set; } = [];

    public Task<ReadOnlyRows> LoadReadOnlyRowsAsync(RequestState scope, HlcTimestamp at) => open.LoadReadOnlyRowsAsync(scope, at);

    public GeoError Refusal(RangeOutcome.Refused refused) =>
        refused.Reason == RefusalReason.TooLarge ? TransactionRefusals.RowTooLarge : open.Refusal(refused);

    public TransactionResult Replayed(HlcTimestamp at, ImmutableArray<byte> answer)
    {
        EarlierAnswer = answer;
        return new(at, [], []);
    }

    public TransactionResult Result(HlcTimestamp at, IReadOnlyDictionary<Key, FoundValue> before, IReadOnlyList<bool> created) =>
        new(at, [], []);
}
