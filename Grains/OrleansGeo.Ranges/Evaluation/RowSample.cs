using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// Keeps the rows whose keys have the lowest hashes. So all replicas choose the same rows, and a later sample differs only as far as the
/// table has changed. Pure.
/// </summary>
internal sealed class RowSample(RangeOperation.SampleRows request)
{
    // The beginning of a text tells where it belongs. A part of a document or of a long number means nothing, so those are left out.
    private const int TextCharsMax = SampledRow.TextCharsMax;
    private const int ValueBytesMax = 2 << 10;

    private static readonly Comparer<ulong> s_highestFirst = Comparer<ulong>.Create(static (x, y) => y.CompareTo(x));

    private readonly StoredColumns _columns = new(request.Columns);
    private readonly PriorityQueue<(SampledRow Row, long Bytes), ulong> _rows = new(s_highestFirst);
    private ulong _hashMax = ulong.MaxValue;
    private long _bytes;

    /// <summary>The rows, by ascending hash. So each beginning of the list is a sample too.</summary>
    public ImmutableArray<SampledRow> Rows =>
        [.. _rows.UnorderedItems.OrderBy(static one => one.Priority).Select(static one => one.Element.Row)];

    /// <summary>Offers a row, with its storage key without the timestamp.</summary>
    public void Offer(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> stored)
    {
        var hash = HashOf(prefix);
        if (hash >= _hashMax || TryRead(prefix, stored) is not { } values)
        {
            return;
        }

        var bytes = values.Sum(BytesOf);
        _rows.Enqueue((new(values), bytes), hash);
        _bytes += bytes;
        while ((_rows.Count > request.RowsMax || _bytes > request.BytesMax) && _rows.TryDequeue(out var last, out _hashMax))
        {
            _bytes -= last.Bytes;
        }
    }

    // No request may stop a replica, even if its columns do not fit the rows.
    private ImmutableArray<Datum>? TryRead(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> stored)
    {
        try
        {
            _columns.Load(prefix[1..], MvccValue.StoredBytes(stored), isEscaped: true);
            return [.. request.Columns.Select((_, slot) => Shorten(_columns.Read(slot)))];
        }
        catch (CodecException)
        {
            return null;
        }
    }

    // A checksum alone is linear, so the chosen keys would have a pattern.
    private static ulong HashOf(ReadOnlySpan<byte> key)
    {
        var mixed = Crc32C.Append(0, key) * 0x9E3779B97F4A7C15;
        return (mixed ^ (mixed >> 32)) * 0x9E3779B97F4A7C15;
    }

    private static long BytesOf(Datum value) => 16 + value.Type switch
    {
        DatumType.String => value.AsString().Length,
        DatumType.Json => value.AsJson().Length,
        DatumType.Bytes => value.AsBytes().Length,
        _ => 0,
    };

    private static Datum Shorten(Datum value) =>
        value.Type == DatumType.String && value.AsString() is { Length: > TextCharsMax } text
            ? Datum.FromString(text[..(char.IsHighSurrogate(text[TextCharsMax - 1]) ? TextCharsMax - 1 : TextCharsMax)])
            : BytesOf(value) > ValueBytesMax ? Datum.Null : value;
}
