using System.Runtime.InteropServices;
using OrleansGeo.Files;
using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Files;

/// <summary>
/// Consecutive rows of a file, with their writes. The writes are in rounds, and no round has a key twice. In one batch, the repetition of
/// a write that had failed could replace a later row with the same key.
/// </summary>
internal sealed class ImportChunk(long number)
{
    private const int CharsMax = 1024 * 1024;

    private readonly Dictionary<Key, int> _counts = [];
    private long _chars;

    /// <summary>The number of chunks before this one.</summary>
    public long Number => number;

    /// <summary>The rows in their order, including those that cannot be read.</summary>
    public List<FileRow> Rows { get; } = [];

    /// <summary>The writes of each round, with their positions in <see cref="Rows"/>.</summary>
    public List<List<(int At, RowWrite Write)>> Rounds { get; } = [];

    /// <summary>Divides rows of a file into chunks. The same rows always give the same chunks.</summary>
    public static IEnumerable<ImportChunk> Of(RowFile file, IEnumerable<FileRow> rows, WriteKind kind)
    {
        var (chunk, mayRepeat) = (new ImportChunk(0), file.Repeated > 0 || kind == WriteKind.Increment);
        foreach (var row in rows)
        {
            chunk.Add(row, file.Table, kind, mayRepeat);
            if (chunk.Rows.Count == GeoLimits.BatchWritesMax || chunk._chars >= CharsMax)
            {
                yield return chunk;
                chunk = new(chunk.Number + 1);
            }
        }

        if (chunk.Rows.Count > 0)
        {
            yield return chunk;
        }
    }

    /// <summary>Returns the write of a row that was read without an error.</summary>
    public static RowWrite WriteOf(FileRow row, FileTable table, WriteKind kind)
    {
        var key = row.ValuesAt(table.Key);
        var values = ImmutableArray.CreateBuilder<KeyValuePair<string, Datum>>(Math.Max(0, row.Values.Length - key.Length));
        foreach (var (position, value) in row.Values)
        {
            if (!table.Key.Contains(position))
            {
                values.Add(new(table.Columns[position].Name, value));
            }
        }

        return new(kind, ImmutableCollectionsMarshal.AsImmutableArray(key), values.DrainToImmutable(), Precondition.None);
    }

    /// <summary>Estimates the size of its values.</summary>
    public static long CharsOf(FileRow row)
    {
        var chars = 0L;
        foreach (var (_, value) in row.Values)
        {
            chars += value.Type switch
            {
                DatumType.String => value.AsString().Length,
                DatumType.Json => value.AsJson().Length,
                DatumType.Bytes => value.AsBytes().Length,
                _ => sizeof(long),
            };
        }

        return chars;
    }

    /// <summary>Returns whether both chunks write a row.</summary>
    public bool Overlaps(ImportChunk other) => _counts.Keys.Any(other._counts.ContainsKey);

    private void Add(FileRow row, FileTable table, WriteKind kind, bool mayRepeat)
    {
        Rows.Add(row);
        if (row.Error is not null)
        {
            return;
        }

        var write = WriteOf(row, table, kind);
        _chars += CharsOf(row);

        // Generated keys are all different.
        var round = 0;
        if (mayRepeat && FileRow.EncodeKey(ImmutableCollectionsMarshal.AsArray(write.Key)!) is { } encoded)
        {
            round = _counts.GetValueOrDefault(encoded);
            _counts[encoded] = round + 1;
        }

        // The order of increments does not matter.
        round = kind == WriteKind.Increment ? 0 : round;
        if (round == Rounds.Count)
        {
            Rounds.Add([]);
        }

        Rounds[round].Add((Rows.Count - 1, write));
    }
}
