using OrleansGeo.Storage;
using OrleansGeo.Storage.Memory;
using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Unit.Transactions;

/// <summary>Scans in pieces, and the deleted spans that they find and skip.</summary>
public sealed class RowScanTests
{
    private static readonly KeySpan s_all = new(Key.Min, Key.Max);
    private static readonly MvccScanLimits s_unlimited = new(int.MaxValue, long.MaxValue);
    private readonly MvccReader _reader = new();

    [Fact]
    public void Pages_and_pieces_together_contain_the_whole_scan()
    {
        var chance = new Prng(12);
        for (var round = 0; round < 2_000; round++)
        {
            var model = VersionModel.Random(chance, chance.Chance(0.5) ? 20 : 150);
            var (span, at, reverse) = (chance.Chance(0.2) ? s_all : Draw.Span(chance, 2), Draw.Timestamp(chance, 13), chance.Chance(0.5));
            var limits = chance.Chance(0.3) ? s_unlimited : new MvccScanLimits(chance.Below(4) + 1, chance.Below(20));
            var rows = new List<MvccRow>();
            for (var rest = span; !rest.IsEmpty;)
            {
                var page = Finish(model, new(rest, at, reverse, limits), chance.Below(5) + 1);
                Assert.InRange(page.Rows.Count, page.Rest.IsEmpty ? 0 : 1, limits.RowsMax);
                Assert.True(page.Rows.Count <= 1 || page.Rows.Sum(static row => row.Key.Length + row.Value.Length) <= limits.BytesMax);
                Assert.Equal(model.RowsAt(page.Read, at).Count, page.Rows.Count);
                Assert.True(page.Rest.IsEmpty || model.RowsAt(page.Rest, at).Count > 0);
                rows.AddRange(page.Rows);
                rest = page.Rest;
            }

            AssertRows(model, span, at, reverse, rows);
            var some = rows.Where(_ => chance.Chance(0.5)).Select(static row => row.Key).Order().Select(KeySpan.Of).ToImmutableArray();
            var within = Finish(model, new(span, at, reverse, s_unlimited) { Within = some }, chance.Below(40) + 1);
            Assert.Equal(
                rows.Select(static row => row.Key).Where(key => some.IsEmpty || some.Contains(KeySpan.Of(key))),
                within.Rows.Select(static row => row.Key));
        }
    }

    [Fact]
    public void Scans_that_skip_deleted_spans_find_all_rows_despite_writes()
    {
        var (chance, skipped) = (new Prng(13), 0);
        for (var round = 0; round < 300; round++)
        {
            var (model, deleted) = (new VersionModel(), DeletedSpans.Empty);
            for (var now = 1; now < 80; now++)
            {
                // The steps are so large that spans become old, and so small that some are equally recent.
                var key = Draw.Key(chance, 2);
                model.Add(key, TimeOf(now), chance.Chance(0.7) ? null : [1]);
                deleted = deleted.Without(key);
                var (span, reverse) = (chance.Chance(0.5) ? s_all : Draw.Span(chance, 2), chance.Chance(0.5));
                var scan = new RowScan(span, TimeOf(now - (chance.Chance(0.3) ? chance.Below(now) : 0)), reverse, s_unlimited)
                {
                    Deleted = deleted,
                };
                skipped += deleted.Outside(span, scan.At, reverse).SequenceEqual([span]) ? 0 : 1;
                while (!scan.IsDone)
                {
                    deleted = _reader.Continue(model.Storage, scan, chance.Below(8) + 1).Runs
                        .Aggregate(deleted, (spans, run) => spans.With(run.Deleted, scan.At));
                }

                AssertRows(model, span, scan.At, reverse, scan.Rows);
            }
        }

        Assert.InRange(skipped, 10_000, int.MaxValue);

        static HlcTimestamp TimeOf(int step) => HlcTimestamp.FromMillis((step / 4 * 2_000) + step);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_first_row_of_a_queue_costs_the_same_at_any_age(bool reverse)
    {
        var (model, deleted) = (new VersionModel(), DeletedSpans.Empty);
        for (var i = 1; i <= 3_000; i++)
        {
            var (key, ms) = (KeyOf(reverse ? ushort.MaxValue - i : i), i * 10);
            model.Add(key, HlcTimestamp.FromMillis(ms), [1]);
            deleted = deleted.Without(key);

            // A transaction reads a little in the past.
            var moves = model.Storage.Seeks + model.Storage.Steps;
            Finish(model, new(s_all, HlcTimestamp.FromMillis(Math.Max(0, ms - 35)), reverse, new(1, 100)) { Deleted = deleted }, 1_000);
            var first = Finish(model, new(s_all, HlcTimestamp.FromMillis(ms), reverse, new(1, 100)) { Deleted = deleted }, 1_000);
            Assert.Equal(key, Assert.Single(first.Rows).Key);
            Assert.InRange(model.Storage.Seeks + model.Storage.Steps - moves, 1, 50);
            deleted = first.Runs.Aggregate(deleted, (spans, run) => spans.With(run.Deleted, first.At));
            model.Add(key, HlcTimestamp.FromMillis(ms + 1), null);
        }

        Assert.InRange(deleted.Count, 1, 110);
    }

    [Fact]
    public void A_piece_ends_after_its_work_although_it_finds_no_row()
    {
        var model = new VersionModel();
        for (var i = 0; i < 100; i++)
        {
            model.Add(KeyOf(i), new(1), null);
        }

        var scan = _reader.Continue(model.Storage, new(s_all, new(1), false, new(1, 100)), 10);
        Assert.Equal((false, KeyOf(10)), (scan.IsDone, scan.Rest.Start));
        Assert.Equal(new(new(new(Key.Min, KeyOf(10)), new(1)), 10), Assert.Single(scan.Runs));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_scan_skips_invisible_versions_by_seeking(bool reverse)
    {
        var model = new VersionModel();
        foreach (var name in "abc"u8)
        {
            for (var version = 1UL; version <= 1_000; version++)
            {
                model.Add(new([name]), new(version), [1]);
            }
        }

        var scan = Finish(model, new(s_all, new(500), reverse, s_unlimited), 1_000);
        Assert.Equal([500UL, 500UL, 500UL], scan.Rows.Select(static row => row.Timestamp.Value));
        Assert.InRange(model.Storage.Seeks + model.Storage.Steps, 1, 40);
    }

    [Fact]
    public void A_scan_refuses_a_stored_key_with_trailing_bytes()
    {
        using var storage = new MemoryDisk().Open(TimeProvider.System);
        var (key, value, batch) = (new CodecWriter(), new CodecWriter(), new WriteBatch());
        MvccKey.EncodePrefix(key, KeyOf(1));
        key.WriteByte(7);
        key.WriteFixed64(~5UL);
        MvccValue.Encode(value, [1]);
        batch.Put(key.Written, value.Written);
        storage.Write(batch);

        Assert.Throws<CodecException>(() => _reader.Continue(storage, new(s_all, HlcTimestamp.Max, false, s_unlimited), 100));
    }

    private static Key KeyOf(int number) => new([(byte)(number >> 8 & 0x7F), (byte)number]);

    private static void AssertRows(VersionModel model, KeySpan span, HlcTimestamp at, bool reverse, List<MvccRow> rows) => Assert.Equal(
        model.RowsAt(span, at).Select(Describe), (reverse ? rows.AsEnumerable().Reverse() : rows).Select(Describe));

    private static string Describe(MvccRow row) => $"{row.Key} {row.Timestamp} {Convert.ToHexString(row.Value)}";

    private RowScan Finish(VersionModel model, RowScan scan, int pieceWork)
    {
        while (!scan.IsDone)
        {
            var before = scan.Rest;
            Assert.True(_reader.Continue(model.Storage, scan, pieceWork).IsDone || scan.Rest != before);
        }

        return scan;
    }
}
