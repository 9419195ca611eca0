using OrleansGeo.Localities;

namespace OrleansGeo.Tests.Unit.Localities;

/// <summary>The state of an open transaction, without a cluster.</summary>
public sealed class OpenTransactionTests
{
    private static readonly byte[] s_secret = [1, 2, 3, 4, 5, 6, 7, 8];
    private static readonly TransactionHandle s_handle = new(new(3), 77, [.. Enumerable.Range(0, 16).Select(i => (byte)i)]);

    private static TransactionState Begun() => new(s_handle, "geo", new());

    private static KeySpan Span(byte from, byte to) => new(new([from]), new([to]));

    private static WrittenRow Row(byte[]? value, int order) => new(null!, [], value, order);

    [Fact]
    public void A_transaction_handle_round_trips_and_changed_text_is_rejected()
    {
        var text = s_handle.Seal(s_secret);
        var opened = TransactionHandle.TryOpen(s_secret, text)!;
        Assert.Equal((s_handle.Node, s_handle.Incarnation), (opened.Node, opened.Incarnation));
        Assert.Equal(s_handle.Id.AsSpan(), opened.Id.AsSpan());
        Assert.Null(TransactionHandle.TryOpen([9], text));
        Assert.Null(TransactionHandle.TryOpen(s_secret, SessionToken.Seal(s_secret, new(5))));
        for (var i = 0; i < text.Length; i++)
        {
            Assert.Null(TransactionHandle.TryOpen(s_secret, $"{text[..i]}{(text[i] == 'A' ? 'B' : 'A')}{text[(i + 1)..]}"));
            Assert.Null(TransactionHandle.TryOpen(s_secret, text[..i]));
        }
    }

    [Fact]
    public void The_first_read_of_a_range_sets_the_limit_for_its_halves()
    {
        var transaction = Begun();
        Assert.Equal(HlcTimestamp.Max, transaction.FirstReads.IgnoredAbove(Span(1, 9)));
        transaction.FirstReads.Add(Span(1, 9), new(50));
        transaction.FirstReads.Add(Span(1, 5), new(60));
        Assert.All([Span(1, 9), Span(1, 5), Span(5, 9)], span => Assert.Equal(new(50), transaction.FirstReads.IgnoredAbove(span)));
        Assert.Equal(HlcTimestamp.Max, transaction.FirstReads.IgnoredAbove(Span(5, 10)));
    }

    [Fact]
    public void Recording_rows_takes_linear_time()
    {
        var (transaction, before) = (Begun(), ProcessorTime.OfThread);
        for (var i = 0; i < 40_000; i++)
        {
            var key = new Key([1, (byte)(i >> 8), (byte)i]);
            Assert.Equal(HlcTimestamp.Max, transaction.FirstReads.IgnoredAbove(key));
            transaction.FirstReads.Add(key, new(50));
            transaction.FirstReads.Add(key, new(60));
            Assert.Equal(new(50), transaction.FirstReads.IgnoredAbove(key));
        }

        Assert.Equal(0, transaction.FirstReads.SpansSearched);
        Assert.InRange(ProcessorTime.OfThread - before, TimeSpan.Zero, TimeSpan.FromSeconds(5));
        transaction.FirstReads.Add(Span(1, 2), new(70));
        Assert.Equal(new(50), transaction.FirstReads.IgnoredAbove(new Key([1, 0, 0])));
        Assert.Equal(new(70), transaction.FirstReads.IgnoredAbove(new Key([1, 255, 255])));
    }

    [Fact]
    public void A_plan_contains_only_changed_rows_in_order_of_their_first_write()
    {
        var transaction = Begun();
        var (kept, gone, came, blind) = (new Key([4]), new Key([3]), new Key([2]), new Key([1]));
        transaction.Reads.AddRow(kept, new("t", [], new(7)));
        transaction.Reads.AddRow(gone, new("t", [], new(8)));
        transaction.Reads.AddRow(came, new("t", [], HlcTimestamp.Zero));
        transaction.Writes = transaction.Writes
            .With(blind, Row([1], 2)).With(gone, Row(null, 0)).With(came, Row(null, 1));
        var plan = transaction.Plan();
        Assert.Equal([(WriteKind.Delete, gone), (WriteKind.Put, blind)], plan.Writes.Select(write => (write.Kind, write.Key)));
        Assert.Equal([came, gone, kept], plan.Checks.Select(check => check.Key));
        Assert.Equal(
            [Precondition.Absent, Precondition.VersionIs(new(8)), Precondition.VersionIs(new(7))],
            plan.Checks.Select(check => check.Precondition), (one, other) =>
                one!.IfAbsent == other!.IfAbsent && one.IfMatch.SequenceEqual(other.IfMatch));
    }

    [Fact]
    public void Scanned_spans_are_joined_and_any_cover_contains_them()
    {
        var prng = new Prng(38);
        Key KeyOf(int n) => TableKeys.Row(100 + (n / 100), TableKeys.PrimaryIndex, Datum.FromInt64(n % 100 * 50));
        for (var round = 0; round < 200; round++)
        {
            var (spans, read) = (new ScannedSpans(), new HashSet<int>());
            for (var i = 0; i < 20; i++)
            {
                var (first, length) = ((prng.Below(2) * 100) + prng.Below(90), prng.Below(6));
                spans.Add(new(KeyOf(first), KeyOf(first + length)));
                read.UnionWith(Enumerable.Range(first, length));
            }

            Assert.Equal(read.Order(), Enumerable.Range(0, 200).Where(n => spans.Contains(KeyOf(n))));
            Assert.Equal(read.Count(n => !read.Contains(n - 1)), spans.All.Count);
            var countMax = 1 + prng.Below(12);
            var cover = ScannedSpans.Cover(spans.All, countMax);
            Assert.InRange(cover.Length, 1, Math.Max(2, countMax));
            Assert.All(spans.All, span => Assert.Contains(cover, one => one.Contains(span)));
            Assert.All(cover, static span => Assert.Equal(TableKeys.TableOf(span.Start.Span), TableKeys.TableOf(span.End.Span)));
        }
    }

    [Fact]
    public void Savepoints_are_limited_and_a_reused_name_replaces_the_old_one()
    {
        var transaction = Begun();
        for (var i = 0; i < GeoLimits.SavepointsMax; i++)
        {
            Assert.True(transaction.Savepoints.TryAdd($"s{i}"));
        }

        Assert.False(transaction.Savepoints.TryAdd("more"));
        transaction.Writes = transaction.Writes.With(new([1]), Row([1], 0));
        Assert.True(transaction.Savepoints.TryAdd("s0"));
        transaction.Writes = WriteBuffer.Empty;
        Assert.True(transaction.Savepoints.TryRollBackTo("s0"));
        Assert.Single(transaction.Writes);

        // This savepoint was created last, so returning to an earlier one removes it.
        Assert.True(transaction.Savepoints.TryRollBackTo("s1"));
        Assert.Empty(transaction.Writes);
        Assert.False(transaction.Savepoints.TryRollBackTo("s0"));
    }

    [Fact]
    public void Large_savepoints_count_towards_the_memory_limit()
    {
        var transaction = Begun();
        Assert.Equal(0, transaction.Bytes);
        transaction.Writes = transaction.Writes.With(new([1]), Row(new byte[GeoLimits.TransactionBytesMax], 0));
        Assert.True(transaction.Savepoints.TryAdd("a") && transaction.Savepoints.TryAdd("b") && transaction.Savepoints.TryAdd("c"));
        Assert.False(transaction.Savepoints.TryAdd("d"));
        Assert.InRange(transaction.Bytes, 4L * GeoLimits.TransactionBytesMax, (4L * GeoLimits.TransactionBytesMax) + 2_000);
        transaction.Clear();
        Assert.Equal(0, transaction.Bytes);
    }
}
