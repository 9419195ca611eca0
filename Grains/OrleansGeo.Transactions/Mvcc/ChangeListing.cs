namespace OrleansGeo.Transactions;

/// <summary>Lists the rows at a timestamp that were written above an earlier one, up to some limits. It is done in pieces.</summary>
/// <param name="spans">The spans, in ascending order.</param>
/// <param name="above">The earlier timestamp.</param>
/// <param name="upTo">The later timestamp.</param>
/// <param name="limits">The limits.</param>
internal sealed class ChangeListing(List<KeySpan> spans, HlcTimestamp above, HlcTimestamp upTo, MvccScanLimits limits)
{
    private int _next;
    private long _bytes;

    public List<MvccRow> Rows { get; } = [];

    /// <summary>The first key that was not searched; null if there is none.</summary>
    public Key? Rest => _next < spans.Count ? spans[_next].Start : null;

    public bool IsDone => _next == spans.Count || Rows.Count >= limits.RowsMax || _bytes >= limits.BytesMax;

    /// <summary>Does the next piece, with a cursor whose bounds contain all spans.</summary>
    public void Continue(MvccReader reader, IOrderedCursor cursor, int workMax)
    {
        for (var work = workMax; work > 0 && !IsDone;)
        {
            var rest = spans[_next];
            if (reader.SeekChanged(cursor, ref rest, above, upTo, ref work) is { } key)
            {
                rest = rest with { Start = key.Successor };
                work -= MvccReader.SeekWork + Add(reader, cursor, key);
            }

            spans[_next] = rest;
            _next += rest.IsEmpty ? 1 : 0;
        }
    }

    // Returns the work.
    private int Add(MvccReader reader, IOrderedCursor cursor, Key key)
    {
        if (!reader.TrySeek(cursor, key, upTo, out var row) || row.IsTombstone)
        {
            return 0;
        }

        Rows.Add(new(key, row.Timestamp, row.Bytes.ToArray()));
        _bytes += key.Length + row.Bytes.Length;
        return row.Bytes.Length / MvccReader.BytesPerWork;
    }
}
