using System.Security.Cryptography;
using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// The writes of a batch that runs can write, in the order of their keys. The order and the name depend only on the request, so they are
/// the same when it is repeated after its table was changed. Pure.
/// </summary>
/// <param name="Rows">The writes. One that no run can write now has no value.</param>
/// <param name="Positions">The position of each of them in the batch.</param>
/// <param name="Name">The request id and the body hash of all runs.</param>
internal sealed record SortedBatch(KeyWrite[] Rows, int[] Positions, RequestName Name)
{
    /// <summary>A batch without such writes.</summary>
    public static SortedBatch Empty { get; } = new([], [], RequestName.None);

    /// <summary>Maps and sorts the writes. Empty if the batch has a key twice, or a write that is not plain.</summary>
    /// <param name="table">The table; not regional by row.</param>
    /// <param name="database">The database that the request names.</param>
    /// <param name="writes">The batch.</param>
    /// <param name="idempotencyKey">Its idempotency key. Generated values are derived from it as for single writes.</param>
    public static SortedBatch Of(TableDescriptor table, string database, ImmutableArray<RowWrite> writes, string idempotencyKey)
    {
        if (!writes.All(IsPlain))
        {
            return Empty;
        }

        var generates = table.Spec.Columns.Any(static column => column.HasRandomUuid);
        var (rows, positions, count, isSorted) = (new KeyWrite[writes.Length], new int[writes.Length], 0, true);
        for (var position = 0; position < writes.Length; position++)
        {
            var id = generates ? RequestIds.FromKey(database, idempotencyKey, position) : [];
            if (Map(table, writes[position], id.AsSpan()) is { } row)
            {
                isSorted = isSorted && (count == 0 || rows[count - 1].Key < row.Key);
                (rows[count], positions[count]) = (row, position);
                count++;
            }
        }

        Array.Resize(ref rows, count);
        Array.Resize(ref positions, count);
        if (!isSorted)
        {
            rows.AsSpan().Sort(positions.AsSpan(), static (a, b) => a.Key.CompareTo(b.Key));
        }

        // No single write of the batch has this position.
        var name = IdempotencyTable.NameOf(RequestIds.FromKey(database, idempotencyKey, -1), HashOf(table.Identity, writes, count));
        return !isSorted && rows.Skip(1).Where((row, i) => row.Key == rows[i].Key).Any() ? Empty : new(rows, positions, name);
    }

    /// <summary>True for a put, insert or upsert without a precondition.</summary>
    public static bool IsPlain(RowWrite write) => write is
    {
        Kind: WriteKind.Put or WriteKind.Insert or WriteKind.Upsert,
        Precondition: { IfExists: false, IfAbsent: false, IfMatch.IsEmpty: true, IfNoneMatch.IsEmpty: true },
    };

    // Null if the key is invalid.
    private static KeyWrite? Map(TableDescriptor table, RowWrite write, ReadOnlySpan<byte> id) =>
        RowMapper.TryMap(table, write, id, out var key, out var mapped) is null ? ForRange(table, write, mapped)
        : RowMapper.TryKey(table, key, out var stored) is null ? KeyWrite.Nothing(stored)
        : null;

    // A range cannot test a check or compute a generated column. If an upsert needs that for an existing row, the run only creates rows.
    private static KeyWrite ForRange(TableDescriptor table, RowWrite write, KeyWrite mapped) =>
        mapped.Kind is WriteKind.Put or WriteKind.Insert || !RowLayout.Of(table).Constraints.NeedsStoredRow(write) ? mapped
        : mapped.Kind == WriteKind.Upsert ? UpsertMapper.InsertOf(mapped)
        : KeyWrite.Nothing(mapped.Key);

    private static ImmutableArray<byte> HashOf(long table, ImmutableArray<RowWrite> writes, int rows)
    {
        const int PieceBytes = 8 << 10;
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var text = new CodecWriter(2 * PieceBytes);
        text.WriteInt64(table);
        text.WriteInt32(rows);
        (RowWrite? ordered, int[] order) = (null, []);
        foreach (var write in writes.Select(static write => write.Sent ?? write))
        {
            text.WriteByte((byte)write.Kind);
            text.WriteList(write.Key, KeyEncoding.Encode);
            text.WriteInt32(write.Values.Length);
            if (!HaveSameNames(write, ordered))
            {
                // A repeated batch may name its columns in another order.
                (ordered, order) = (write, OrderOf(write));
            }

            foreach (var position in order)
            {
                text.WriteString(write.Values[position].Key);
                KeyEncoding.Encode(text, write.Values[position].Value);
            }

            if (text.Length >= PieceBytes)
            {
                hash.AppendData(text.Written);
                text.Clear();
            }
        }

        hash.AppendData(text.Written);
        return [.. hash.GetHashAndReset().AsSpan(0, 16)];
    }

    private static int[] OrderOf(RowWrite write) =>
        [.. Enumerable.Range(0, write.Values.Length).OrderBy(position => write.Values[position].Key, StringComparer.Ordinal)];

    private static bool HaveSameNames(RowWrite write, RowWrite? other)
    {
        var isSame = write.Values.Length == other?.Values.Length;
        for (var i = 0; isSame && i < write.Values.Length; i++)
        {
            isSame = write.Values[i].Key == other!.Values[i].Key;
        }

        return isSame;
    }
}
