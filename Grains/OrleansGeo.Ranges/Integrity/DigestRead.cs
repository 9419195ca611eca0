using System.Buffers.Binary;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>Computes the digest of a <see cref="DigestScope"/>, beside the node's thread.</summary>
internal sealed class DigestRead : LongRead
{
    /// <summary>Test builds only: a digest includes versions that other replicas may have collected.</summary>
    public const string BugCountsGarbage = "digests.count-garbage";

    /// <summary>Test builds only: a replica computes a digest before it has applied all versions of the scope.</summary>
    public const string BugIgnoresLag = "digests.ignore-lag";

    private const int BytesPerWork = 256;

    private readonly CodecWriter _key = new();
    private readonly byte[] _end;
    private DigestScope _scope;
    private long _workLeft;
    private long _bytes;
    private uint _checksum = uint.MaxValue;
    private bool _hasBegun;
    private bool _isDone;

    private DigestRead(RangeId range, DigestScope scope, long workMax)
        : base(range)
    {
        (_scope, _workLeft) = (scope, workMax);
        MvccKey.Encode(_key, scope.To.Key, scope.To.Version);
        _end = _key.ToArray();
    }

    public override KeySpan Span =>
        new(_scope.From.Key, _scope.To.Version == HlcTimestamp.Max ? _scope.To.Key : _scope.To.Key.Successor);

    public override bool IsDone => _isDone;

    public override bool IsBulk => true;

    /// <summary>Admits a request as a stale read is admitted. Returns the read that remains to be done, or the refusal.</summary>
    public static RangeOutcome Begin(RangeReplica replica, RangeOperation.Digest request, WorkLimits limits)
    {
        if (replica.Descriptor is not { } range || replica.Core.IsLogOnly)
        {
            return new RangeOutcome.NoReplica();
        }

        var (oldest, newest) = (replica.Data.ChangesFrom(range), replica.Data.BelowIntents(replica.Timestamps.Resolved().Resolved));
        var scope = !request.MayNarrow ? request.Scope
            : request.Scope with { Since = HlcTimestamp.Later(request.Scope.Since, oldest), At = newest };
        var read = new DigestRead(replica.Id, scope, request.MayNarrow ? limits.DigestWork : long.MaxValue);
        return !range.Span.Contains(read.Span) ? new RangeOutcome.Moved([range])
            : scope.Since < oldest ? new RangeOutcome.TooOld(oldest)
            : scope.At <= scope.Since || (scope.At > newest && !PlantedBug.Is(BugIgnoresLag)) ? new RangeOutcome.TooFresh(newest)
            : read.Later();
    }

    public override void Continue(MvccReader reader, IOrderedCursor cursor, int workMax)
    {
        if (!_hasBegun)
        {
            // Of the versions at or below Since, only the newest is on every replica. It may lie before the first position.
            MvccKey.Encode(_key, _scope.From.Key, HlcTimestamp.Later(_scope.From.Version, _scope.Since));
            cursor.SeekAtOrAfter(_key.Written);
            _hasBegun = true;
        }

        for (var pauseAt = _workLeft - workMax; cursor.IsValid && cursor.Key.SequenceCompareTo(_end) < 0;)
        {
            if (_workLeft <= 0)
            {
                var (key, version) = MvccKey.Decode(cursor.Key);
                _scope = _scope with { To = new(key, version) };
                break;
            }

            if (_workLeft <= pauseAt)
            {
                return;
            }

            _workLeft -= 1 + ((cursor.Key.Length + cursor.Value.Length) / BytesPerWork);
            Visit(cursor);
        }

        _isDone = true;
    }

    public override RangeOutcome Answer() => new RangeOutcome.Digested(_scope, _bytes, _checksum);

    private void Visit(IOrderedCursor cursor)
    {
        var version = MvccKey.TimestampOf(cursor.Key);
        var isOldest = version <= _scope.Since && !PlantedBug.Is(BugCountsGarbage);
        if (version <= _scope.At && !(isOldest && MvccValue.IsStoredTombstone(cursor.Value)))
        {
            Add(cursor.Key);
            Add(cursor.Value);
        }

        if (isOldest)
        {
            LeaveKey(cursor);
        }
        else
        {
            cursor.MoveNext();
        }
    }

    private void Add(ReadOnlySpan<byte> bytes)
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(length, bytes.Length);
        _checksum = Crc32C.Append(Crc32C.Append(_checksum, length), bytes);
        _bytes += bytes.Length;
    }

    // Most keys have no older version, and a step is cheaper than a seek.
    private void LeaveKey(IOrderedCursor cursor)
    {
        _key.Clear();
        _key.WriteRaw(MvccKey.PrefixOf(cursor.Key));
        if (cursor.MoveNext() && MvccKey.PrefixOf(cursor.Key).SequenceEqual(_key.Written))
        {
            MvccKey.EncodeEnd(_key, MvccKey.DecodeKey(_key.Written));
            cursor.SeekAtOrAfter(_key.Written);
        }
    }
}
