using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Unit.Transactions;

public sealed class MvccReaderTests
{
    private static readonly KeySpan s_all = new(Key.Min, Key.Max);
    private static readonly MvccScanLimits s_unlimited = new(int.MaxValue, long.MaxValue);
    private readonly MvccReader _reader = new();

    [Fact]
    public void A_get_returns_the_newest_version_at_or_below_its_timestamp()
    {
        var chance = new Prng(10);
        for (var round = 0; round < 300; round++)
        {
            var model = VersionModel.Random(chance, 40);
            for (var i = 0; i < 40; i++)
            {
                var (key, at) = (Draw.Key(chance, 2), Draw.Timestamp(chance, 13));
                AssertSame(model.NewestAt(key, at), _reader.TryGet(model.Storage, key, at, out var value), value);
                var newest = model.NewestAt(key, HlcTimestamp.Max);
                AssertSame(newest, _reader.TryGetNewest(model.Storage, key, out value), value);
                Assert.Equal(newest?.Timestamp ?? HlcTimestamp.Zero, _reader.NewestTimestamp(model.Storage, key));
            }
        }
    }

    [Fact]
    public void A_scan_returns_the_same_rows_as_single_gets()
    {
        var chance = new Prng(11);
        for (var round = 0; round < 1_500; round++)
        {
            var model = VersionModel.Random(chance, chance.Chance(0.5) ? 20 : 150);
            var (span, at) = (chance.Chance(0.2) ? s_all : Draw.Span(chance, 2), Draw.Timestamp(chance, 13));
            var expected = model.RowsAt(span, at);
            var rows = new List<MvccRow>();
            Assert.Equal(new MvccScanEnd(span, null, Bytes(expected)), _reader.Scan(model.Storage, span, at, s_unlimited, false, rows));
            AssertSame(expected, rows);

            expected.Reverse();
            rows.Clear();
            Assert.Equal(new MvccScanEnd(span, null, Bytes(expected)), _reader.Scan(model.Storage, span, at, s_unlimited, true, rows));
            AssertSame(expected, rows);
        }
    }

    [Fact]
    public void Visits_together_show_the_rows_at_a_timestamp_or_those_that_changed()
    {
        var chance = new Prng(21);
        for (var round = 0; round < 1_000; round++)
        {
            var model = VersionModel.Random(chance, 100);
            var (span, at) = (chance.Chance(0.2) ? s_all : Draw.Span(chance, 2), Draw.Timestamp(chance, 13));
            HlcTimestamp? since = chance.Chance(0.5) ? Draw.Timestamp(chance, 13) : null;
            var expected = model.Versions.Select(static version => version.Key).Distinct().Where(key => span.Contains(key)).Order()
                .Select(key => model.NewestAt(key, at)).OfType<MvccVersion>()
                .Where(version => since is null ? !version.IsTombstone : version.Timestamp > since)
                .Select(static version => (version.Key, version.Timestamp, version.IsTombstone, Convert.ToHexString(version.Bytes)));

            var (bounds, visited) = (MvccKey.SpanBounds(span), new List<(Key Key, HlcTimestamp, bool, string)>());
            using var cursor = model.Storage.OpenCursor(bounds.Start, bounds.End);
            cursor.SeekAtOrAfter(bounds.Start);
            var limits = new MvccScanLimits(chance.Below(4) + 1, chance.Below(40) + 1);
            while (_reader.VisitRows(cursor, since, at, limits, Add) is { } next)
            {
                Assert.Equal(expected.Where(row => row.Key < next), visited);
            }

            Assert.Equal(expected, visited);

            void Add(ReadOnlySpan<byte> key, HlcTimestamp version, bool isDeletion, ReadOnlySpan<byte> value) =>
                visited.Add((new(key.ToArray()), version, isDeletion, Convert.ToHexString(value)));
        }
    }

    [Fact]
    public void Pages_together_contain_the_whole_scan()
    {
        var chance = new Prng(12);
        for (var round = 0; round < 1_000; round++)
        {
            var model = VersionModel.Random(chance, 60);
            var (span, at, reverse) = (Draw.Span(chance, 2), Draw.Timestamp(chance, 13), chance.Chance(0.5));
            var limits = new MvccScanLimits(chance.Below(4) + 1, chance.Below(20));
            var rows = new List<MvccRow>();
            for (KeySpan? rest = span; rest is { } left;)
            {
                var before = rows.Count;
                var end = _reader.Scan(model.Storage, left, at, limits, reverse, rows);
                var page = rows[before..];
                Assert.InRange(page.Count, end.Rest is null ? 0 : 1, limits.RowsMax);
                Assert.True(page.Count <= 1 || Bytes(page) <= limits.BytesMax);
                Assert.Equal(Bytes(page), end.Bytes);
                Assert.All(page, row => Assert.True(end.Read.Contains(row.Key)));
                Assert.Equal(model.RowsAt(end.Read, at).Count, page.Count);
                rest = end.Rest;
            }

            var expected = model.RowsAt(span, at);
            if (reverse)
            {
                expected.Reverse();
            }

            AssertSame(expected, rows);
        }
    }

    [Fact]
    public void A_page_that_ends_with_the_last_row_is_the_last_page()
    {
        var model = new VersionModel();
        model.Add(new([1]), new(1), [7]);
        model.Add(new([2]), new(1), null);
        var end = _reader.Scan(model.Storage, s_all, new(1), new(1, 100), false, []);
        Assert.Null(end.Rest);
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

        var rows = new List<MvccRow>();
        _reader.Scan(model.Storage, s_all, new(500), s_unlimited, reverse, rows);
        Assert.Equal([500UL, 500UL, 500UL], rows.Select(row => row.Timestamp.Value));
        Assert.InRange(model.Storage.Seeks + model.Storage.Steps, 1, 40);
    }

    private static long Bytes(IEnumerable<MvccRow> rows) => rows.Sum(row => (long)row.Key.Length + row.Value.Length);

    private static void AssertSame(MvccVersion? expected, bool found, MvccValue value)
    {
        Assert.Equal(expected is not null, found);
        if (expected is { } version)
        {
            Assert.Equal((version.Timestamp, version.IsTombstone), (value.Timestamp, value.IsTombstone));
            Assert.Equal(version.Bytes, value.Bytes);
        }
    }

    private static void AssertSame(List<MvccRow> expected, List<MvccRow> rows) =>
        Assert.Equal(
            expected.Select(row => $"{row.Key} {row.Timestamp} {Convert.ToHexString(row.Value)}"),
            rows.Select(row => $"{row.Key} {row.Timestamp} {Convert.ToHexString(row.Value)}"));

    [Fact]
    public void FindChanged_agrees_with_the_model()
    {
        var (chance, reader, found) = (new Prng(23), new MvccReader(), 0);
        for (var round = 0; round < 3_000; round++)
        {
            var model = VersionModel.Random(chance, chance.Chance(0.5) ? 20 : 120);
            var (span, above, upTo) = (Draw.Span(chance, 2), Draw.Timestamp(chance, 13), Draw.Timestamp(chance, 13));
            var expected = model.Versions.Where(v => span.Contains(v.Key) && v.Timestamp > above && v.Timestamp <= upTo)
                .Min(static v => (Key?)v.Key);
            Assert.Equal(expected, reader.FindChanged(model.Storage, span, above, upTo));
            found += expected is null ? 0 : 1;
        }

        Assert.InRange(found, 300, 2_700);
    }
}
