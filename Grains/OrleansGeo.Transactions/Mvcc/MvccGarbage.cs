namespace OrleansGeo.Transactions;

/// <summary>The point at which a listing of garbage continues.</summary>
/// <param name="StorageKey">The next version to check.</param>
/// <param name="Covered">True if a newer version of the same key, at or below the threshold, was already seen.</param>
/// <param name="Tombstone">That newer version, if it is a tombstone that may be removed after all older versions.</param>
internal sealed record MvccGarbagePoint(byte[] StorageKey, bool Covered, byte[]? Tombstone);

/// <summary>One page of a listing of garbage.</summary>
/// <param name="StorageKeys">Storage keys that may be removed. Every prefix of the list may be removed without the rest.</param>
/// <param name="Resume">Where to continue, whether or not the listed keys were removed; null at the end of the span.</param>
/// <param name="Checked">The number of versions checked.</param>
/// <param name="Newest">The newest of them.</param>
internal readonly record struct MvccGarbagePage(List<byte[]> StorageKeys, MvccGarbagePoint? Resume, int Checked, HlcTimestamp Newest)
{
    /// <summary>The size of the listed versions.</summary>
    public long Bytes { get; init; }
}

/// <summary>
/// Finds versions that no read at or above a threshold can see. These are all versions older than a key's newest one at or below the
/// threshold, and that one too if it is a tombstone. Reads below the threshold must be refused before anything listed is removed. A
/// tombstone is listed after every older version of its key; removing it earlier would make the deleted value visible again.
/// </summary>
internal static class MvccGarbage
{
    /// <summary>Test builds only: versions above the threshold are removed too.</summary>
    public const string BugAboveThreshold = "garbage.above-threshold";

    /// <summary>Test builds only: a tombstone is removed before the older versions.</summary>
    public const string BugTombstoneFirst = "garbage.tombstone-first";

    private const int StepsBeforeSeek = 4;

    // Stepping over a large value means reading it.
    private const int BytesOfWork = 4_096;

    // Removing a version means writing its key.
    private const int KeyBytesOfWork = 128;

    /// <summary>
    /// Lists the garbage of a span. A page checks at most <paramref name="workMax"/> versions; large ones and listed ones count more.
    /// </summary>
    public static MvccGarbagePage List(
        IOrderedReader reader, KeySpan span, HlcTimestamp threshold, int workMax, MvccGarbagePoint? resume = null)
    {
        Invariant.Holds(workMax > 0);
        if (span.IsEmpty)
        {
            return new([], null, 0, HlcTimestamp.Zero);
        }

        var bounds = MvccKey.SpanBounds(span);
        using var cursor = reader.OpenCursor(bounds.Start, bounds.End);
        return List(cursor, bounds, threshold, workMax, resume);
    }

    /// <summary>Does the same with a cursor that has the bounds of the span.</summary>
    public static MvccGarbagePage List(
        IOrderedCursor cursor, StorageBounds bounds, HlcTimestamp threshold, int workMax, MvccGarbagePoint? resume) =>
        new Walk(cursor, PlantedBug.Is(BugAboveThreshold) ? HlcTimestamp.Max : threshold, resume)
            .Run(resume?.StorageKey ?? bounds.Start, workMax);

    private sealed class Walk(IOrderedCursor cursor, HlcTimestamp threshold, MvccGarbagePoint? resume)
    {
        private readonly CodecWriter _key = new();
        private readonly CodecWriter _target = new();
        private readonly List<byte[]> _found = [];
        private bool _covered = resume?.Covered ?? false;
        private byte[]? _tombstone = resume?.Tombstone;
        private int _stepsAbove;
        private int _work;
        private long _bytes;
        private HlcTimestamp _newest;

        public MvccGarbagePage Run(byte[] start, int workMax)
        {
            _key.WriteRaw(resume is null ? [] : MvccKey.PrefixOf(resume.StorageKey));
            cursor.SeekAtOrAfter(start);
            var checkedCount = 0;
            for (; cursor.IsValid; checkedCount++)
            {
                if (_work >= workMax)
                {
                    return new(_found, Stop(), checkedCount, _newest) { Bytes = _bytes };
                }

                _work += 1 + ((cursor.Key.Length + cursor.Value.Length) / BytesOfWork);
                Run();
            }

            LeaveKey();
            return new(_found, null, checkedCount, _newest) { Bytes = _bytes };
        }

        // The version at which the page ends may belong to another key. The collected state is valid only for its own key.
        private MvccGarbagePoint Stop()
        {
            EnterKey();
            return new(cursor.Key.ToArray(), _covered, _tombstone);
        }

        private void Run()
        {
            EnterKey();
            var timestamp = MvccKey.TimestampOf(cursor.Key);
            _newest = HlcTimestamp.Later(_newest, timestamp);
            if (timestamp > threshold)
            {
                StepTowardsThreshold();
                return;
            }

            if (_covered)
            {
                Add(cursor.Key.ToArray(), cursor.Value.Length);
            }
            else
            {
                _covered = true;
                _tombstone = MvccValue.IsStoredTombstone(cursor.Value) ? cursor.Key.ToArray() : null;
                if (_tombstone is not null && PlantedBug.Is(BugTombstoneFirst))
                {
                    (_covered, _tombstone) = (false, null);
                    _found.Add(cursor.Key.ToArray());
                }
            }

            cursor.MoveNext();
        }

        private void Add(byte[] key, int valueBytes)
        {
            _found.Add(key);
            _work += 1 + (key.Length / KeyBytesOfWork);
            _bytes += key.Length + valueBytes;
        }

        private void EnterKey()
        {
            if (cursor.Key.Length == _key.Length + MvccKey.TimestampLength && cursor.Key.StartsWith(_key.Written))
            {
                return;
            }

            LeaveKey();
            _key.Clear();
            _key.WriteRaw(MvccKey.PrefixOf(cursor.Key));
        }

        private void LeaveKey()
        {
            if (_tombstone is not null)
            {
                Add(_tombstone, 0);
            }

            _tombstone = null;
            _covered = false;
            _stepsAbove = 0;
        }

        private void StepTowardsThreshold()
        {
            if (_stepsAbove++ < StepsBeforeSeek)
            {
                cursor.MoveNext();
                return;
            }

            _target.Clear();
            _target.WriteRaw(_key.Written);
            _target.WriteFixed64(~threshold.Value);
            cursor.SeekAtOrAfter(_target.Written);
        }
    }
}
