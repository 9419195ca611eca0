namespace OrleansGeo.Localities;

/// <summary>
/// The plan of a one-shot transaction. Reads and conditions on keys that it writes are evaluated together with the writes. All others have
/// to be read before.
/// </summary>
internal sealed class OneShotBody : ITransactionBody
{
    private readonly TransactionReads _transactionReads;
    private readonly TransactionRequest _request;
    private readonly MappedTransaction _mapped;
    private readonly IReadOnlyDictionary<string, TableDescriptor> _tables;

    public OneShotBody(
        TransactionReads transactionReads, TransactionRequest request, MappedTransaction mapped,
        IReadOnlyDictionary<string, TableDescriptor> tables)
    {
        (_transactionReads, _request, _mapped, _tables) = (transactionReads, request, mapped, tables);
        Plan = new(mapped.Writes, ChecksOf(mapped));
        KeysRead = [.. Plan.Checks.Select(check => check.Key).Distinct()];
        ReadOnlyKeys = [.. KeysRead.Except(Plan.Keys)];
    }

    public WritePlan Plan { get; }

    public bool IsStrict => _request.Isolation == TransactionIsolation.Strict;

    public ImmutableArray<Key> ReadOnlyKeys { get; }

    public ImmutableArray<KeySpan> Spans => [];

    /// <summary>All keys with a read or a condition, each once.</summary>
    public ImmutableArray<Key> KeysRead { get; }

    public async Task<ReadOnlyRows> LoadReadOnlyRowsAsync(RequestState scope, HlcTimestamp at)
    {
        var (found, readAt, error) = await _transactionReads.ReadAsync(scope, ReadOnlyKeys, at, false);
        return found is null ? new(readAt, [], null, error) : new(readAt, found, Plan.FirstFailed(found), null);
    }

    public GeoError Refusal(RangeOutcome.Refused refused) => TransactionRefusals.Of(_request, _tables, refused);

    public TransactionResult Result(HlcTimestamp at, IReadOnlyDictionary<Key, FoundValue> before, IReadOnlyList<bool> created)
    {
        var reads = ImmutableArray.CreateBuilder<VersionedRow?>(_mapped.Reads.Length);
        for (var i = 0; i < _mapped.Reads.Length; i++)
        {
            var (table, key) = _request.Reads[i];
            reads.Add(RowMapper.ToRow(_tables[table], key, before[_mapped.Reads[i]]));
        }

        return new(
            at, reads.MoveToImmutable(), [.. _mapped.WriteKeys.Select((key, i) => new TransactionWritten(key, at, created[i]))]);
    }

    // The conditions come first, so that their positions are also their positions among the checks.
    private static ImmutableArray<KeyCheck> ChecksOf(MappedTransaction mapped) =>
    [
        .. mapped.Conditions.Select(condition => condition.Check),
        .. mapped.Reads.Distinct().Select(key => new KeyCheck(key, Precondition.None, null, true)),
    ];
}
