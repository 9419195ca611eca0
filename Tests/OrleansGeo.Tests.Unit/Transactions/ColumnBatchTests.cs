using OrleansGeo.Protocol;
using OrleansGeo.Ranges;
using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Unit.Transactions;

/// <summary>A batch of columns gives the bytes that storage has.</summary>
public sealed class ColumnBatchTests
{
    private static readonly KeySpan s_table = TableKeys.Span(7, TableKeys.PrimaryIndex);

    private readonly MvccReader _reader = new();
    private readonly SortedReader _storage = new();
    private readonly Prng _chance = new(76);

    [Fact]
    public void Scans_give_the_same_answers_with_any_batches()
    {
        var keys = Enumerable.Range(0, 300).Select(KeyOf).Order().ToList();
        foreach (var key in keys.Concat(keys.Where(_ => _chance.Chance(0.2))))
        {
            Put(key, 1 + _chance.Below(1_000), _chance.Chance(0.15) ? null : DrawRow());
        }

        for (var round = 0; round < 200; round++)
        {
            var at = new HlcTimestamp((ulong)_chance.Between(900, 1_100));
            var batches = Load(1 + _chance.Below(40)).Where(_ => _chance.Chance(0.8));
            var fragment = new ScanFragment([new(0, 0, Datum.Null), new(2, -1, Datum.FromInt64(5)), new(300, -1, Datum.Null)])
            {
                Projects = _chance.Chance(0.5),
                Within = _chance.Chance(0.3) ? [.. keys.Where(_ => _chance.Chance(0.3)).Select(KeySpan.Of)] : [],
            };
            var (span, isReverse) = (new KeySpan(keys[_chance.Below(100)], keys[_chance.Below(200) + 100]), _chance.Chance(0.5));
            var limits = new MvccScanLimits(1 + _chance.Below(300), 100 + _chance.Below(9_000));
            var (expected, actual) = (Scan(ColumnBatches.None), Scan(At(batches, at)));
            Assert.Equal(expected.Rows.Select(Describe), actual.Rows.Select(Describe));
            Assert.Equal(expected.Rest, actual.Rest);
            Assert.InRange(actual.UnchangedSince.Value, expected.UnchangedSince.Value, at.Value);

            RowScan Scan(ColumnBatches kept)
            {
                var selector = new FragmentSelector(fragment, at, limits);
                var scan = new RowScan(span, at, isReverse, limits) { Selector = selector, Within = fragment.Within, Batches = kept };
                while (!scan.IsDone)
                {
                    _reader.Continue(_storage, scan, 1 + _chance.Below(60));
                }

                return scan;
            }
        }
    }

    [Theory]
    [InlineData(3, 0)]
    [InlineData(2, 1)]
    [InlineData(0, 1)]
    public void A_scan_opens_one_cursor_if_a_batch_is_missing_and_else_none(int batches, int cursors)
    {
        Enumerable.Range(0, 30).Select(KeyOf).ToList().ForEach(key => Put(key, 1, RowOf("x")));
        var kept = At(Load(rows: 10).Take(batches), HlcTimestamp.Max);
        var (before, limits) = (_storage.Cursors, new MvccScanLimits(100, 10_000));
        var scan = new RowScan(s_table, HlcTimestamp.Max, isReverse: false, limits)
        {
            Selector = new FragmentSelector(new([]), HlcTimestamp.Max, limits),
            Within = [KeySpan.Of(KeyOf(0)), KeySpan.Of(KeyOf(15)), KeySpan.Of(KeyOf(29))],
            Batches = kept,
        };
        Assert.Equal((3, cursors), (_reader.Continue(_storage, scan, 1_000).Rows.Count, _storage.Cursors - before));
    }

    [Fact]
    public void A_batch_finds_exactly_the_keys_of_its_rows()
    {
        var keys = Enumerable.Range(0, 200).Select(KeyOf).ToList();
        keys.Where(static (_, i) => i % 3 == 0).ToList().ForEach(key => Put(key, 1, []));
        var batches = At(Load(rows: 9), HlcTimestamp.Max);
        Assert.All(keys.Index(), one => Assert.Equal(one.Index % 3 == 0, batches.Find(one.Item)!.Find(one.Item) >= 0));
    }

    [Fact]
    public void Repeated_values_take_one_byte_for_each_row()
    {
        for (var i = 0; i < 1_024; i++)
        {
            Put(TableKeys.Row(7, TableKeys.PrimaryIndex, Datum.FromInt64(i)), 1, RowOf($"the status number {i % 4}"));
        }

        Assert.InRange(Assert.Single(Load(rows: 1_024)).Bytes, 0, 8 * 1_024);
    }

    [Fact]
    public void A_batch_ends_before_a_column_gets_too_long()
    {
        var rows = Enumerable.Range(0, 40).Select(static i => RowOf(new((char)('0' + i), 15_000))).ToList();
        foreach (var (i, row) in rows.Index())
        {
            Put(TableKeys.Row(7, TableKeys.PrimaryIndex, Datum.FromInt64(i)), 1, row);
        }

        var read = Load(rows: 1_024).SelectMany(batch => Enumerable.Range(0, batch.Count).Select(i => batch.ValueAt(i, new()).ToArray()));
        Assert.Equal(rows, read);
    }

    [Theory]
    [InlineData("large")]
    [InlineData("damaged")]
    [InlineData("too long")]
    public void A_value_that_fits_no_batch_is_left_to_storage(string kind)
    {
        Put(KeyOf(1), 1, kind switch { "large" => RowOf(new('x', 20_000)), "damaged" => [9, 9], _ => [.. RowOf("x"), 0] });
        using var cursor = _reader.OpenCursor(_storage, s_table);
        Assert.Null(ColumnBatchWriter.Read(cursor, s_table, DeletedSpans.Empty, 10).Batch);
    }

    [Fact]
    public void Only_keys_that_were_read_before_count_as_repeated()
    {
        var reads = new RepeatedReads();
        Assert.Equal([false, false, false, true], [Add(0, 10), Add(10, 20), Add(30, 40), Add(15, 16)]);
        Assert.False(reads.Add(Span(0, 10), new(700_000_000)));
        Assert.DoesNotContain(true, Enumerable.Range(10, 1_000).Select(i => reads.Add(Span(4 * i, (4 * i) + 1), new(700_000_000))));
        Assert.True(reads.Add(Span(40, 41), new(700_000_000)));

        bool Add(int start, int end) => reads.Add(Span(start, end), default);

        static KeySpan Span(int start, int end) =>
            new(TableKeys.Row(7, 1, Datum.FromInt64(start)), TableKeys.Row(7, 1, Datum.FromInt64(end)));
    }

    private static ColumnBatches At(IEnumerable<ColumnBatch> batches, HlcTimestamp at) =>
        new([.. batches.Select(static batch => new ColumnSpan(batch.Span, batch))], at);

    private static string Describe(MvccRow row) => $"{row.Key} {row.Timestamp} {Convert.ToHexString(row.Value)}";

    private static byte[] RowOf(string text) => RowCodec.Encode([new(1, Datum.FromString(text))]);

    // Some keys have zeros, which storage escapes, and some begin with another key.
    private static Key KeyOf(int i) => i % 2 == 0
        ? TableKeys.Row(7, TableKeys.PrimaryIndex, Datum.FromInt64(i * 128L))
        : TableKeys.Row(7, TableKeys.PrimaryIndex, Datum.FromInt64((i - 1) * 128L), Datum.FromString($"k\0{i}"));

    private byte[] DrawRow()
    {
        ColumnValue[] columns =
        [
            new(1, Datum.FromString(new('s', _chance.Below(3)))), new(2, Datum.Null, KeepsNull: true),
            new(3, Datum.FromDecimal(_chance.Below(100_000) / 100m)), new(300, Datum.FromInt64((long)_chance.NextUInt64())),
            new(RowStamp.ColumnId, Datum.FromBytes([1, 2, 3, 4])),
        ];
        return RowCodec.Encode([.. columns.Where(_ => _chance.Chance(0.7))]);
    }

    private List<ColumnBatch> Load(int rows)
    {
        using var cursor = _reader.OpenCursor(_storage, s_table);
        var batches = new List<ColumnBatch>();
        for (var rest = s_table; !rest.IsEmpty; rest = rest with { Start = batches[^1].Span.End })
        {
            batches.Add(ColumnBatchWriter.Read(cursor, rest, DeletedSpans.Empty, rows).Batch!);
        }

        return batches;
    }

    private void Put(Key key, int version, byte[]? row)
    {
        var (stored, value) = (new CodecWriter(), new CodecWriter());
        MvccKey.Encode(stored, key, new((ulong)version));
        MvccValue.Encode(value, row);
        _storage.Put(stored.Written, row is null ? MvccValue.EncodedTombstone : value.Written);
    }
}
