namespace OrleansGeo.Transactions;

/// <summary>A request's position in the queue of one key.</summary>
internal sealed class LatchSpot(LatchRequest request, Key key)
{
    public LatchRequest Request { get; } = request;

    public Key Key { get; } = key;

    public LatchAccess Access { get; set; }

    // Null while not queued. Also null for a second mention of a key, which shares the position of the first.
    public PointQueue? Queue { get; set; }

    // True once no earlier request in this queue blocks this one. It never becomes false again, because earlier ones only leave.
    public bool Passed { get; set; }

    public LatchSpot? Previous { get; set; }

    public LatchSpot? Next { get; set; }
}

/// <summary>All requests for one key, held and waiting, in order of arrival.</summary>
internal sealed class PointQueue
{
    private LatchSpot? _head;
    private LatchSpot? _tail;
    private int _waiting;

    public bool IsEmpty => _head is null;

    public bool HasWaiting => _waiting > 0;

    public void Enter(LatchSpot spot)
    {
        spot.Passed = false;
        if (_tail?.Request == spot.Request)
        {
            // A request never waits for itself: latch the key once, with the stronger access of the two.
            _tail.Access = spot.Access == LatchAccess.Write ? LatchAccess.Write : _tail.Access;
            spot.Queue = null;
            return;
        }

        spot.Queue = this;
        spot.Previous = _tail;
        spot.Next = null;
        _ = _tail is null ? _head = spot : _tail.Next = spot;
        _tail = spot;
    }

    /// <summary>Decides whether a position that was just added must wait.</summary>
    public bool MustWait(LatchSpot spot)
    {
        var ahead = default(Ahead);
        for (var earlier = _head; earlier != spot && !ahead.BlocksAll; earlier = earlier!.Next)
        {
            ahead.Add(earlier!);
        }

        spot.Passed = !ahead.Blocks(spot);
        _waiting += spot.Passed ? 0 : 1;
        return !spot.Passed;
    }

    public void Leave(LatchSpot spot)
    {
        _ = spot.Previous is null ? _head = spot.Next : spot.Previous.Next = spot.Next;
        _ = spot.Next is null ? _tail = spot.Previous : spot.Next.Previous = spot.Previous;
        _waiting -= spot.Passed ? 0 : 1;
        spot.Queue = null;
        spot.Previous = null;
        spot.Next = null;
    }

    /// <summary>Grants every position that no earlier one blocks any more, and notifies the table of each.</summary>
    public void Advance(LatchTable table, List<LatchRequest> granted)
    {
        var ahead = default(Ahead);
        for (var spot = _head; spot is not null && _waiting > 0 && !ahead.BlocksAll; spot = spot.Next)
        {
            if (!spot.Passed && !ahead.Blocks(spot))
            {
                spot.Passed = true;
                _waiting--;
                table.DecrementWaits(spot.Request, granted);
            }

            ahead.Add(spot);
        }
    }

    /// <summary>A summary of the positions before a given one, so that a pass over the queue takes one step per position.</summary>
    private struct Ahead
    {
        private bool _anyWrite;
        private bool _anyRead;
        private bool _anyNewestRead;
        private HlcTimestamp _lowestWrite;
        private HlcTimestamp _highestRead;

        /// <summary>True if all later positions must wait: there is a write with an unknown timestamp.</summary>
        public bool BlocksAll { get; private set; }

        public void Add(LatchSpot spot)
        {
            if (spot.Access == LatchAccess.Read)
            {
                _anyRead = true;
                _anyNewestRead |= spot.Request.ReadAtOrBelow is null;
                _highestRead = HlcTimestamp.Later(_highestRead, spot.Request.ReadAtOrBelow ?? default);
                return;
            }

            BlocksAll |= spot.Request.WriteTimestamp is null;
            var timestamp = spot.Request.WriteTimestamp ?? default;
            _lowestWrite = _anyWrite ? HlcTimestamp.Earlier(_lowestWrite, timestamp) : timestamp;
            _anyWrite = true;
        }

        public readonly bool Blocks(LatchSpot spot)
        {
            if (BlocksAll)
            {
                return true;
            }

            return spot.Access == LatchAccess.Read
                ? _anyWrite && !(spot.Request.ReadAtOrBelow is { } read && read < _lowestWrite)
                : _anyWrite || _anyNewestRead || (_anyRead && !(spot.Request.WriteTimestamp is { } write && _highestRead < write));
        }
    }
}
