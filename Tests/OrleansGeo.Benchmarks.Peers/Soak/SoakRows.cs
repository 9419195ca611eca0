namespace OrleansGeo.Benchmarks.Peers.Soak;

/// <summary>
/// The rows that the table must have. The value of a row follows from its key and from the number of its write, which is its column
/// <c>n</c>. Each key has one writer at a time.
/// </summary>
internal sealed class SoakRows(int count)
{
    public const int ValueBytes = 1_000;

    // The number of the last write of each key. The load is write 0; a delete is negative.
    private readonly int[] _writes = new int[count];

    public int Count => count;

    public static RowWrite PutOf(int key, int write) => KvBench.PutOf(key, ValueOf(key, write), write);

    public static RowWrite DeleteOf(int key) => new(WriteKind.Delete, [Datum.FromInt64(key)], [], Precondition.None);

    /// <summary>True if a row is whole, whichever write it is from.</summary>
    public static bool IsWhole(VersionedRow row) =>
        row.Row["v"].AsBytes().AsSpan().SequenceEqual(ValueOf((int)row.Key[0].AsInt64(), (int)row.Row["n"].AsInt64()));

    /// <summary>Returns the next write of a key, and expects that it takes effect.</summary>
    public RowWrite Next(int key, bool deletes)
    {
        var write = Math.Abs(_writes[key]) + 1;
        _writes[key] = deletes ? -write : write;
        return deletes ? DeleteOf(key) : PutOf(key, write);
    }

    /// <summary>True if a row, or its absence, is what the last write of its key has left.</summary>
    public bool IsLatest(int key, VersionedRow? row) =>
        row is null ? _writes[key] < 0 : row.Row["n"].AsInt64() == _writes[key] && IsWhole(row);

    // It cannot be compressed.
    private static byte[] ValueOf(int key, int write)
    {
        var value = new byte[ValueBytes];
        new Prng(((ulong)(uint)key << 32) | (uint)write).Fill(value);
        return value;
    }
}
