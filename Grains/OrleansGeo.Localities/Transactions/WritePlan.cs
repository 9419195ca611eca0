using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// The writes and checks of a transaction. Divides them by range, and converts positions in a range's answer to those in the whole. Pure.
/// </summary>
internal sealed class WritePlan
{
    private const int FewKeys = 1_000;

    // The checks of a key are a chain of positions that ends with -1.
    private readonly Dictionary<Key, int> _firstCheckOf;
    private readonly int[] _nextCheck;

    /// <summary>Makes a plan.</summary>
    /// <param name="writes">The writes; no key twice. The first key is the anchor.</param>
    /// <param name="checks">The conditions that must hold, and the keys to read.</param>
    public WritePlan(ImmutableArray<KeyWrite> writes, ImmutableArray<KeyCheck> checks)
    {
        (Writes, Checks) = (writes, checks);
        Keys = ImmutableArray.CreateRange(writes, static write => write.Key);
        foreach (var write in writes)
        {
            Bytes += write.Bytes;
        }

        (_firstCheckOf, _nextCheck) = (new(checks.Length), new int[checks.Length]);
        for (var i = checks.Length - 1; i >= 0; i--)
        {
            _nextCheck[i] = _firstCheckOf.GetValueOrDefault(checks[i].Key, -1);
            _firstCheckOf[checks[i].Key] = i;
            WantsRows |= checks[i].IsWanted;
        }

        KeysOfPartitions = Keys.Length <= FewKeys ? Keys : [.. Keys.DistinctBy(static key => TableKeys.TableOf(key.Span))];
        KeyCount = _firstCheckOf.Count;
        foreach (var key in Keys)
        {
            KeyCount += _firstCheckOf.ContainsKey(key) ? 0 : 1;
        }
    }

    /// <summary>All writes.</summary>
    public ImmutableArray<KeyWrite> Writes { get; }

    /// <summary>All checks, also those of keys that are not written.</summary>
    public ImmutableArray<KeyCheck> Checks { get; }

    /// <summary>Every key that is written, in the order given.</summary>
    public ImmutableArray<Key> Keys { get; }

    /// <summary>At least one key of each partition that is written.</summary>
    public ImmutableArray<Key> KeysOfPartitions { get; }

    /// <summary>True if a check asks for its row.</summary>
    public bool WantsRows { get; }

    /// <summary>See <see cref="RangeOperation.WriteIntents.IsSizeChecked"/>.</summary>
    public bool IsSizeChecked { get; init; }

    /// <summary>The number of keys that are written or checked.</summary>
    public int KeyCount { get; }

    /// <summary>The size of the keys and values of all writes.</summary>
    public long Bytes { get; }

    /// <summary>The requests that the intents of some keys carry; see <see cref="Intent.Request"/>. Null for none.</summary>
    public IReadOnlyDictionary<Key, RequestName>? Requests { get; init; }

    /// <summary>One if the first write only gives the transaction its anchor, else zero. Answers leave that write out.</summary>
    public int AddedAnchors { get; private init; }

    /// <summary>Returns the same plan with another anchor: a key without a row.</summary>
    public WritePlan WithAnchor(Key anchor) =>
        new([KeyWrite.Nothing(anchor), .. Writes], Checks) { Requests = Requests, IsSizeChecked = IsSizeChecked, AddedAnchors = 1 };

    /// <summary>Returns the same plan with shared locks on keys that are read and not written. The locks come last.</summary>
    public WritePlan WithSharedLocks(ImmutableArray<Key> keys) => keys.IsEmpty
        ? this
        : new([.. Writes, .. keys.Select(KeyWrite.SharedLock)], Checks)
        {
            Requests = Requests,
            IsSizeChecked = IsSizeChecked,
            AddedAnchors = AddedAnchors,
        };

    /// <summary>Returns a plan of shared locks on keys that must be unchanged since they were read.</summary>
    public static WritePlan LockUnchanged(IEnumerable<FoundValue> found) => new(
        [.. found.Select(row => KeyWrite.SharedLock(row.Key))],
        PlantedBug.Is(KeyCheck.BugNoRefresh) ? [] : [.. found.Select(row => KeyCheck.AsFound(row.Key, row.Version))]);

    /// <summary>Returns the checks of the keys that one range writes.</summary>
    public ImmutableArray<KeyCheck> ChecksOf(KeyPart part)
    {
        var checks = ImmutableArray.CreateBuilder<KeyCheck>(Math.Min(part.Positions.Count, Checks.Length));
        foreach (var position in part.Positions)
        {
            for (var check = FirstCheckOf(position); check >= 0; check = _nextCheck[check])
            {
                checks.Add(Checks[check]);
            }
        }

        return checks.DrainToImmutable();
    }

    /// <summary>Returns the request of each key that one range writes; none if the plan carries none.</summary>
    public ImmutableArray<RequestName> RequestsOf(KeyPart part) =>
        Requests is null ? [] : [.. part.Positions.Select(RequestAt)];

    /// <summary>Returns the first check that the rows do not meet, among those on rows that were read; null when all hold.</summary>
    public RangeOutcome.Refused? FirstFailed(IReadOnlyDictionary<Key, FoundValue> found)
    {
        for (var i = 0; i < Checks.Length; i++)
        {
            if (found.TryGetValue(Checks[i].Key, out var row) && !WriteRules.Holds(Checks[i], row.Version, row.Value))
            {
                return new(i, RefusalReason.Check, row.Version);
            }
        }

        return null;
    }

    /// <summary>Returns the refusal for the check of a key, or for an unknown one.</summary>
    public RangeOutcome.Refused FailedCheckOf(Key? key) =>
        new(key is { } known ? _firstCheckOf.GetValueOrDefault(known, -1) : -1, RefusalReason.Check, HlcTimestamp.Zero);

    /// <summary>Converts the refusal of a range: its position becomes that among all checks or all writes.</summary>
    public RangeOutcome.Refused Whole(RangeOutcome.Refused refused, KeyPart part) => refused with
    {
        Position = refused.Reason == RefusalReason.Check
            ? PositionsOf(part).ElementAt(refused.Position)
            : Math.Max(0, part.Positions[refused.Position] - AddedAnchors),
    };

    private int FirstCheckOf(int position) => _firstCheckOf.GetValueOrDefault(Keys[position], -1);

    private RequestName RequestAt(int position) => Requests!.GetValueOrDefault(Keys[position], RequestName.None);

    private IEnumerable<int> PositionsOf(KeyPart part)
    {
        foreach (var position in part.Positions)
        {
            for (var check = FirstCheckOf(position); check >= 0; check = _nextCheck[check])
            {
                yield return check;
            }
        }
    }
}

/// <summary>A transaction as its coordinator sees it: its writes, its other reads, and its answer.</summary>
internal interface ITransactionBody
{
    /// <summary>The writes and checks. A transaction that only reads has no writes.</summary>
    WritePlan Plan { get; }

    /// <summary>The transaction asks for strict serializability.</summary>
    bool IsStrict { get; }

    /// <summary>Keys that it reads and does not write.</summary>
    ImmutableArray<Key> ReadOnlyKeys { get; }

    /// <summary>Spans in which every row must be unchanged since it read them.</summary>
    ImmutableArray<KeySpan> Spans { get; }

    /// <summary>The keys that it does not write, and whose row locks <see cref="RequestState.Holder"/> must not have lost.</summary>
    ImmutableArray<Key> LockedKeys => [];

    /// <summary>See <see cref="TransactionState.Fence"/>; null for none.</summary>
    Func<RequestState, Task<GeoError?>>? Fence => null;

    /// <inheritdoc cref="TransactionState.Switch"/>
    ICommittedSwitch? Switch => null;

    /// <summary>The conditions of foreign keys; null for none.</summary>
    ReferenceChecks? References => null;

    /// <summary>
    /// A failed check does not refuse the request and is not recorded, whether the request has an idempotency key or not. The caller makes
    /// a new plan. It also makes the answer, so the coordinator returns only the timestamp.
    /// </summary>
    bool ChecksAreGuards => false;

    /// <summary>The time at which the first of the rows that it has read expires. It can commit only below that.</summary>
    HlcTimestamp ExpiresAt => HlcTimestamp.Max;

    /// <summary>Reads everything that is not written, at or above a timestamp if possible.</summary>
    Task<ReadOnlyRows> LoadReadOnlyRowsAsync(RequestState scope, HlcTimestamp at);

    /// <summary>Returns the <see cref="ReadOnlyKeys"/> that may have changed until a timestamp.</summary>
    ImmutableArray<Key> KeysToRefresh(HlcTimestamp to) => ReadOnlyKeys;

    /// <summary>Converts a refusal to an error. Its position is that among all checks or all writes.</summary>
    GeoError Refusal(RangeOutcome.Refused refused);

    /// <summary>Returns the answer after the commit.</summary>
    /// <param name="at">The commit timestamp.</param>
    /// <param name="before">The rows that checks asked for, and those that were read and not written.</param>
    /// <param name="created">Whether each write created its row.</param>
    TransactionResult Result(HlcTimestamp at, IReadOnlyDictionary<Key, FoundValue> before, IReadOnlyList<bool> created) =>
        new(at, [], []);
}

/// <summary>The rows that a transaction has read and does not write.</summary>
/// <param name="At">The timestamp at which all of them are valid.</param>
/// <param name="Found">The rows, if the transaction can continue. They have versions only where the answer needs no values.</param>
/// <param name="Refused">The reason to refuse the transaction; null without one.</param>
/// <param name="Error">The reason why they could not be read; null when they were.</param>
internal readonly record struct ReadOnlyRows(
    HlcTimestamp At, Dictionary<Key, FoundValue> Found, RangeOutcome.Refused? Refused, GeoError? Error);
