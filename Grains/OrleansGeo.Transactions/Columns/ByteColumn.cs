namespace OrleansGeo.Transactions;

/// <summary>Some bytes for each row of a <see cref="ColumnBatch"/>. Few distinct values are stored once each. Immutable.</summary>
/// <param name="bytes">The values, one after the other.</param>
/// <param name="starts">The start of each value, and the end of the last; null if all have one length.</param>
/// <param name="width">That length.</param>
/// <param name="codes">The number of the value of each row; null if each row has its own, and empty if all have the first.</param>
internal sealed class ByteColumn(byte[] bytes, ushort[]? starts, int width, byte[]? codes)
{
    private const int OwnBytes = 120;

    /// <summary>Its memory.</summary>
    public long Bytes => OwnBytes + bytes.Length + (sizeof(ushort) * (starts?.Length ?? 0)) + (codes?.Length ?? 0);

    public ReadOnlySpan<byte> this[int row]
    {
        get
        {
            var value = codes is null ? row : codes.Length == 0 ? 0 : codes[row];
            return starts is null ? bytes.AsSpan(value * width, width) : bytes.AsSpan(starts[value], starts[value + 1] - starts[value]);
        }
    }
}

/// <summary>Collects the values of a <see cref="ByteColumn"/>, which must have fewer than 64 KiB together. Pure.</summary>
internal sealed class ByteColumnWriter : IEqualityComparer<int>
{
    private const int CodesMax = byte.MaxValue + 1;

    private readonly CodecWriter _bytes = new();
    private readonly List<int> _starts = [0];

    public int Length => _bytes.Length;

    public ReadOnlySpan<byte> this[int row] => _bytes.Written[_starts[row].._starts[row + 1]];

    /// <summary>Adds the value of a row. Rows that were left out have an empty one.</summary>
    public void Add(int row, ReadOnlySpan<byte> value)
    {
        Pad(row);
        _bytes.WriteRaw(value);
        _starts.Add(_bytes.Length);
    }

    /// <summary>Returns the column of so many rows, without some first bytes of each value.</summary>
    public ByteColumn Finish(int rows, int skipped = 0)
    {
        Pad(rows);
        var (codes, distinct) = TryNumber(rows) ?? (null, [.. Enumerable.Range(0, rows)]);
        var (bytes, starts) = (new byte[distinct.Sum(row => this[row].Length - skipped)], new ushort[distinct.Count + 1]);
        for (var i = 0; i < distinct.Count; i++)
        {
            var value = this[distinct[i]][skipped..];
            value.CopyTo(bytes.AsSpan(starts[i]));
            starts[i + 1] = checked((ushort)(starts[i] + value.Length));
        }

        var hasOneWidth = distinct.TrueForAll(row => this[row].Length == this[0].Length);
        return new(bytes, hasOneWidth ? null : starts, starts[^1] / Math.Max(1, distinct.Count), distinct.Count == 1 ? [] : codes);
    }

    bool IEqualityComparer<int>.Equals(int x, int y) => this[x].SequenceEqual(this[y]);

    int IEqualityComparer<int>.GetHashCode(int obj) => (int)Crc32C.Append(0, this[obj]);

    private void Pad(int rows)
    {
        while (_starts.Count <= rows)
        {
            _starts.Add(_bytes.Length);
        }
    }

    // Returns the code of each row, and the first row of each code; null if the values are too many.
    private (byte[]? Codes, List<int> Rows)? TryNumber(int rows)
    {
        var (known, codes, first) = (new Dictionary<int, byte>(this), new byte[rows], new List<int>());
        for (var row = 0; row < rows; row++)
        {
            if (known.TryGetValue(row, out codes[row]))
            {
                continue;
            }

            if (first.Count == Math.Min(CodesMax, rows / 2))
            {
                return null;
            }

            known.Add(row, codes[row] = (byte)first.Count);
            first.Add(row);
        }

        return (codes, first);
    }
}
