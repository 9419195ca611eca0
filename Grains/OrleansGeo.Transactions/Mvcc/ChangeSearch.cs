namespace OrleansGeo.Transactions;

/// <summary>A search for the first key with a version above one timestamp and at or below another. It is done in pieces.</summary>
/// <param name="spans">The spans, in the order in which they are searched.</param>
/// <param name="above">The earlier timestamp.</param>
/// <param name="upTo">The later timestamp.</param>
internal sealed class ChangeSearch(List<KeySpan> spans, HlcTimestamp above, HlcTimestamp upTo)
{
    private int _next;

    public Key? Changed { get; private set; }

    /// <summary>The timestamp of the version of <see cref="Changed"/>.</summary>
    public HlcTimestamp ChangedAt { get; private set; }

    public bool IsDone => Changed is not null || _next == spans.Count;

    /// <summary>Does the next piece, with a cursor for each span. That is faster for single keys.</summary>
    public void Continue(MvccReader reader, IOrderedReader storage, int workMax)
    {
        for (var work = workMax; work > 0 && !IsDone;)
        {
            using var cursor = reader.OpenCursor(storage, spans[_next]);
            Search(reader, cursor, ref work);
        }
    }

    /// <summary>Does the next piece, with a cursor whose bounds contain all spans.</summary>
    public void Continue(MvccReader reader, IOrderedCursor cursor, int workMax)
    {
        for (var work = workMax; work > 0 && !IsDone;)
        {
            Search(reader, cursor, ref work);
        }
    }

    private void Search(MvccReader reader, IOrderedCursor cursor, ref int work)
    {
        var rest = spans[_next];
        Changed = reader.SeekChanged(cursor, ref rest, above, upTo, ref work);
        ChangedAt = Changed is null ? default : MvccKey.TimestampOf(cursor.Key);
        spans[_next] = rest;
        _next += rest.IsEmpty ? 1 : 0;
    }
}
