using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Unit.Transactions;

public sealed class MvccReaderTests
{
    private static readonly KeySpan s_all = new(Key.Min, Key.Max);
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
    public void One_cursor_finds_the_versions_of_keys_in_any_order()
    {
        var chance = new Prng(11);
        for (var round = 0; round < 300; round++)
        {
            var (model, bounds) = (VersionModel.Random(chance, 40), MvccKey.SpanBounds(s_all));
            var keys = Enumerable.Range(0, 40).Select(_ => Draw.Key(chance, 2)).Where(key => s_all.Contains(key)).ToList();
            using var cursor = model.Storage.OpenCursor(bounds.Start, bounds.End);
            foreach (var key in keys.Concat(keys.Order()))
            {
                var at = Draw.Timestamp(chance, 13);
                AssertSame(model.NewestAt(key, at), _reader.TrySeek(cursor, key, at, out var value), value);
            }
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

    private static void AssertSame(MvccVersion? expected, bool found, MvccValue value)
    {
        Assert.Equal(expected is not null, found);
        if (expected is { } version)
        {
            Assert.Equal((version.Timestamp, version.IsTombstone), (value.Timestamp, value.IsTombstone));
            Assert.Equal(version.Bytes, value.Bytes);
        }
    }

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

            // The same in small pieces, with a cursor that shows other keys too.
            var search = new ChangeSearch([span], above, upTo);
            using var cursor = reader.OpenCursor(model.Storage, new(Key.Min, Key.Max));
            while (!search.IsDone)
            {
                search.Continue(reader, cursor, 1 + chance.Below(40));
            }

            Assert.Equal(expected, search.Changed);
            found += expected is null ? 0 : 1;
        }

        Assert.InRange(found, 300, 2_700);
    }
}
