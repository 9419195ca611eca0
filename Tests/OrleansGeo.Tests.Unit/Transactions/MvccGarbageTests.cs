using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Unit.Transactions;

public sealed class MvccGarbageTests
{
    private static readonly KeySpan s_all = new(Key.Min, Key.Max);

    [Fact]
    public void Garbage_is_every_superseded_version_and_old_tombstone()
    {
        var chance = new Prng(20);
        for (var round = 0; round < 1_000; round++)
        {
            var model = VersionModel.Random(chance, chance.Chance(0.5) ? 20 : 120);
            var (span, threshold) = (chance.Chance(0.3) ? s_all : Draw.Span(chance, 2), Draw.Timestamp(chance, 13));
            var expected = model.Versions
                .Where(v => span.Contains(v.Key) && v.Timestamp <= threshold)
                .Where(v => v.IsTombstone || model.NewestAt(v.Key, threshold)!.Value.Timestamp != v.Timestamp)
                .Select(v => $"{v.Key} {v.Timestamp}").Order();
            var listed = ListInPages(model, span, threshold, chance, remove: false);
            Assert.Equal(expected, listed.Select(Text).Order());
        }
    }

    [Fact]
    public void Removing_garbage_changes_no_read_above_the_threshold()
    {
        var chance = new Prng(21);
        for (var round = 0; round < 1_000; round++)
        {
            var model = VersionModel.Random(chance, 80);
            var threshold = Draw.Timestamp(chance, 13);
            var before = ReadsFrom(model, threshold);
            ListInPages(model, s_all, threshold, chance, remove: true, () => Assert.Equal(before, ReadsFrom(model, threshold)));
            Assert.Equal(before, ReadsFrom(model, threshold));
            Assert.Empty(MvccGarbage.List(model.Storage, s_all, threshold, int.MaxValue).StorageKeys);
        }
    }

    [Fact]
    public void Repeated_collection_during_writes_changes_no_read_above_the_threshold()
    {
        var chance = new Prng(22);
        for (var round = 0; round < 200; round++)
        {
            var (kept, whole) = (new VersionModel(), new VersionModel());
            var threshold = HlcTimestamp.Zero;
            for (var step = 0; step < 5; step++)
            {
                foreach (var version in VersionModel.Random(chance, 8).Versions.Where(v => v.Timestamp > threshold))
                {
                    // No version is written at or below a threshold.
                    kept.Add(version.Key, version.Timestamp, version.IsTombstone ? null : version.Bytes);
                    whole.Add(version.Key, version.Timestamp, version.IsTombstone ? null : version.Bytes);
                }

                threshold = HlcTimestamp.Later(threshold, Draw.Timestamp(chance, 3 + (2 * step)));
                ListInPages(kept, s_all, threshold, chance, remove: true);
                Assert.Equal(ReadsFrom(whole, threshold), ReadsFrom(kept, threshold));
            }
        }
    }

    [Fact]
    public void A_garbage_listing_reports_visited_versions_and_the_newest_timestamp()
    {
        var chance = new Prng(23);
        for (var round = 0; round < 300; round++)
        {
            var model = VersionModel.Random(chance, 60);
            model.Add(new([1]), new(1), [1]);
            var (count, newest) = (0, HlcTimestamp.Zero);
            MvccGarbagePoint? resume = null;
            do
            {
                var page = MvccGarbage.List(model.Storage, s_all, Draw.Timestamp(chance, 13), chance.Below(6) + 1, resume);
                (count, newest, resume) = (count + page.Checked, HlcTimestamp.Later(newest, page.Newest), page.Resume);
            }
            while (resume is not null);
            Assert.InRange(count, 1, model.Versions.Count);
            Assert.Equal(model.Versions.Max(v => v.Timestamp), newest);
        }
    }

    [Fact]
    public void Large_values_shorten_a_page()
    {
        var model = new VersionModel();
        for (var version = 1UL; version <= 10; version++)
        {
            model.Add(new([1]), new(version), new byte[40_960]);
        }

        var page = MvccGarbage.List(model.Storage, s_all, new(10), 33);
        Assert.NotNull(page.Resume);
        Assert.Equal((3, 2), (page.Checked, page.StorageKeys.Count));
    }

    [Theory]
    [InlineData(1, 4_000)]
    [InlineData(4_000, 243)]
    public void A_page_of_one_long_history_is_limited_by_its_keys(int keyBytes, int listedMax)
    {
        var model = new VersionModel();
        for (var version = 1UL; version <= (ulong)listedMax * 2; version++)
        {
            model.Add(new([.. Enumerable.Repeat((byte)1, keyBytes)]), new(version), [1]);
        }

        var page = MvccGarbage.List(model.Storage, s_all, HlcTimestamp.Max, 8_000);
        Assert.InRange(page.StorageKeys.Count, listedMax / 2, listedMax);
        Assert.InRange(page.Bytes, page.StorageKeys.Count * keyBytes, 1 << 20);
    }

    [Fact]
    public void Versions_above_the_threshold_are_skipped_by_seeking()
    {
        var model = new VersionModel();
        for (var version = 1UL; version <= 1_000; version++)
        {
            model.Add(new([1]), new(version), [1]);
        }

        var page = MvccGarbage.List(model.Storage, s_all, new(2), 100);
        Assert.Null(page.Resume);
        Assert.Equal(["01 0.00001"], page.StorageKeys.Select(Text));
    }

    private static List<byte[]> ListInPages(
        VersionModel model, KeySpan span, HlcTimestamp threshold, Prng chance, bool remove, Action? afterEach = null)
    {
        var listed = new List<byte[]>();
        MvccGarbagePoint? resume = null;
        do
        {
            var page = MvccGarbage.List(model.Storage, span, threshold, chance.Below(6) + 1, resume);
            listed.AddRange(page.StorageKeys);
            foreach (var key in remove ? page.StorageKeys : [])
            {
                model.Storage.Delete(key);
                afterEach?.Invoke();
            }

            resume = page.Resume;
        }
        while (resume is not null);
        return listed;
    }

    private static List<string> ReadsFrom(VersionModel model, HlcTimestamp threshold)
    {
        var reads = new List<string>();
        for (var at = threshold; at.Value <= 13; at = at.Next)
        {
            var rows = new MvccReader().ReadAll(model.Storage, s_all, at);
            reads.AddRange(rows.Select(row => $"{at}: {row.Key} {row.Timestamp} {Convert.ToHexString(row.Value)}"));
        }

        return reads;
    }

    private static string Text(byte[] storageKey)
    {
        var (key, at) = MvccKey.Decode(storageKey);
        return $"{key} {at}";
    }
}
