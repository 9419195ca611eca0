using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Gives the writes of an oversized range their turns. At the limit, the range accepts a sixteenth of it in a second, and half as much for
/// each further multiple of the limit. So its size grows only with the logarithm of time, and no writer is refused permanently.
/// <para>
/// For that, a transaction needs one turn for all its parts, and returns it if it is aborted. A request that writes nothing returns its
/// turn too. Otherwise the first steps of a writer, or its earlier attempts, would keep it out in every attempt.
/// </para>
/// </summary>
internal sealed class WriteThrottle(long limitBytes)
{
    /// <summary>Test builds only: each part of a transaction needs a turn of its own.</summary>
    public const string BugRefusesLaterParts = "ranges.refuses-later-parts";

    /// <summary>Test builds only: an aborted transaction delays later writes.</summary>
    public const string BugChargesAborted = "ranges.charges-aborted";

    /// <summary>Test builds only: a request that has written nothing delays later writes.</summary>
    public const string BugChargesUnwritten = "ranges.charges-unwritten";

    private const int SecondsForLimit = 16;
    private const int AttemptsMax = 1_024;
    private const double BytesPerSecondMin = 4_096;

    private readonly Dictionary<TransactionId, (MonoTime Turn, long Bytes)> _attempts = [];
    private readonly Queue<TransactionId> _oldestFirst = new();
    private MonoTime _next = MonoTime.Never;
    private long _writtenBefore = long.MaxValue;
    private long _reserved;
    private long _sizeBefore;

    /// <summary>Returns how many bytes a range of a size accepts in a second.</summary>
    public double BytesPerSecond(long sizeBytes) =>
        Math.Max(BytesPerSecondMin, limitBytes / SecondsForLimit / Math.Pow(2, ((double)sizeBytes / limitBytes) - 1));

    /// <summary>Reserves the next turn for a write, and returns its time; null if that would be after <paramref name="latest"/>.</summary>
    /// <param name="bytes">The size of the write.</param>
    /// <param name="range">The size of the range, and a count of the bytes applied to it, which may begin again at zero.</param>
    /// <param name="now">The current time.</param>
    /// <param name="latest">The latest time for which the write may wait.</param>
    /// <param name="attempt">The transaction of which the write is a part; null for a write of its own.</param>
    public MonoTime? Reserve(long bytes, (long Size, long Written) range, MonoTime now, MonoTime latest, TransactionId? attempt = null)
    {
        // The bytes that wait are paid at the rate of today, so garbage collection ends a long wait.
        if (_next != MonoTime.Never && _next > now && range.Size < _sizeBefore)
        {
            _next = now.AddMicros((long)(_next.MicrosSince(now) * BytesPerSecond(_sizeBefore) / BytesPerSecond(range.Size)));
        }

        _sizeBefore = range.Size;

        // A small patch writes a whole row. What was applied beyond the reserved bytes delays the next writes.
        var applied = _writtenBefore == long.MaxValue ? 0 : range.Written - (range.Written >= _writtenBefore ? _writtenBefore : 0);
        var extra = Math.Max(0, applied - _reserved);
        (_writtenBefore, _reserved) = (range.Written, Math.Clamp(_reserved - applied, 0, limitBytes / SecondsForLimit));
        _next = _next == MonoTime.Never ? now : _next.AddMicros(MicrosFor(extra, range.Size));
        var turn = _next > now ? _next : now;
        if (turn > latest && !HasTurn(attempt))
        {
            return null;
        }

        _next = turn.AddMicros(MicrosFor(bytes, range.Size));
        _reserved += bytes;
        return attempt is { } id ? AddPart(id, bytes, turn, now) : turn;
    }

    /// <summary>Returns the time that was reserved for a transaction, because it has added nothing.</summary>
    public void NoteAborted(TransactionId attempt)
    {
        if (_attempts.Remove(attempt, out var paid) && !PlantedBug.Is(BugChargesAborted))
        {
            Return(paid.Bytes);
        }
    }

    /// <summary>Returns the time that was reserved for one request. Its transaction keeps the turn for its other parts.</summary>
    public void NoteUnwritten(long bytes, TransactionId? attempt)
    {
        if (attempt is { } id)
        {
            // An aborted transaction has returned everything.
            if (!_attempts.TryGetValue(id, out var paid))
            {
                return;
            }

            _attempts[id] = (paid.Turn, paid.Bytes - bytes);
        }

        Return(PlantedBug.Is(BugChargesUnwritten) ? 0 : bytes);
    }

    private void Return(long bytes)
    {
        _next = _next.AddMicros(-MicrosFor(bytes, _sizeBefore));
        _reserved = Math.Max(0, _reserved - bytes);
    }

    private bool HasTurn(TransactionId? attempt) => attempt is { } id && _attempts.ContainsKey(id) && !PlantedBug.Is(BugRefusesLaterParts);

    // Returns the turn of the first part, or now if that has passed.
    private MonoTime AddPart(TransactionId attempt, long bytes, MonoTime turn, MonoTime now)
    {
        if (_attempts.TryGetValue(attempt, out var first))
        {
            _attempts[attempt] = (first.Turn, first.Bytes + bytes);
            return first.Turn > now ? first.Turn : now;
        }

        _attempts.Add(attempt, (turn, bytes));
        _oldestFirst.Enqueue(attempt);
        if (_oldestFirst.Count > AttemptsMax)
        {
            _attempts.Remove(_oldestFirst.Dequeue());
        }

        return turn;
    }

    private long MicrosFor(long bytes, long sizeBytes) => (long)(bytes * 1e6 / BytesPerSecond(sizeBytes));
}
