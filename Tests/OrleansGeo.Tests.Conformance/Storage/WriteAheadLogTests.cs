using OrleansGeo.Storage;
using OrleansGeo.Storage.RocksDb;
using static OrleansGeo.Tests.Conformance.Storage.EngineAssert;

namespace OrleansGeo.Tests.Conformance.Storage;

/// <summary>The segments of the write-ahead log, and log entries that are never moved to tables.</summary>
public sealed class WriteAheadLogTests : IDisposable
{
    private static readonly RocksDbOptions s_small = new()
    {
        LogKeys = new(B("log/"), B("log0"), 12),
        ShortLivedKeys = [new(B("soon/"), B("soon0"))],
        SegmentBytes = 16 << 10,
        SegmentsMax = 4,
        WriteBufferBytes = 64 << 10,
    };

    private readonly Scratch _scratch = new();

    private string Folder => Path.Combine(_scratch.Root, "db");

    private string[] Segments => [.. Directory.GetFiles(Path.Combine(Folder, "wal"), "*.wal").Order(StringComparer.Ordinal)];

    public void Dispose() => _scratch.Dispose();

    [Fact]
    public void Segments_are_reused()
    {
        using (var engine = RocksDbEngine.Open(Folder, s_small))
        {
            for (var i = 0; i < 1000; i++)
            {
                engine.Put("k" + (i % 7), new string((char)('a' + (i % 26)), 2000));
            }
        }

        // The test has written 2 MB to segments of 16 KiB. While tables are written, there may be twice as many segments.
        Assert.InRange(Segments.Length, 2, (2 * s_small.SegmentsMax) + 1);
        using var again = RocksDbEngine.Open(Folder, s_small);
        for (var i = 993; i < 1000; i++)
        {
            Assert.Equal(new string((char)('a' + (i % 26)), 2000), again.Get("k" + (i % 7)));
        }
    }

    // The kernel would have to read a block that is written only in part.
    [Fact]
    public void A_record_replaces_all_old_bytes_of_its_last_block()
    {
        const int Block = 4096;
        RocksDbEngine.Open(Folder, s_small).Dispose();
        var segment = Assert.Single(Segments);
        using (var file = File.OpenHandle(segment, access: FileAccess.Write))
        {
            RandomAccess.Write(file, Enumerable.Repeat((byte)0xEE, 3 * Block).ToArray(), Block);
        }

        using (var engine = RocksDbEngine.Open(Folder, s_small))
        {
            engine.Put("long", new string('a', 5000));
            engine.Put("short", "b");
        }

        var bytes = File.ReadAllBytes(segment);
        Assert.Equal(s_small.SegmentBytes, bytes.Length);
        Assert.All(bytes[6000..(2 * Block)], static value => Assert.Equal(0, value));
        Assert.All(bytes[(2 * Block)..], static value => Assert.Equal(0xEE, value));
        using var again = RocksDbEngine.Open(Folder, s_small);
        Assert.Equal((new string('a', 5000), "b"), (again.Get("long"), again.Get("short")));
    }

    [Fact]
    public void Log_entries_that_are_removed_soon_never_reach_a_table()
    {
        using (var engine = RocksDbEngine.Open(Folder, s_small))
        {
            AppendAndTrim(engine, "log/", 2000);
        }

        Assert.Empty(Directory.GetFiles(Folder, "*.sst"));
        using var again = RocksDbEngine.Open(Folder, s_small);
        Assert.Equal(10, CountOf(again, "log/", "log0"));
    }

    [Fact]
    public void Values_that_are_replaced_or_removed_soon_never_reach_a_table()
    {
        using (var engine = RocksDbEngine.Open(Folder, s_small))
        {
            var batch = new WriteBatch();
            for (var i = 0; i < 2000; i++)
            {
                batch.Clear();
                batch.Put(B("soon/at"), B($"{i:D500}"));
                batch.Put(B($"soon/{i}"), B($"{i:D500}"));
                batch.Delete(B($"soon/{i - 10}"));
                engine.Write(batch);
            }

            Assert.Equal($"{1999:D500}", engine.Get("soon/at"));
        }

        Assert.Empty(Directory.GetFiles(Folder, "*.sst"));
        using var again = RocksDbEngine.Open(Folder, s_small);
        Assert.Equal(11, CountOf(again, "soon/", "soon0"));
        Assert.Equal($"{1999:D500}", again.Get("soon/at"));
    }

    [Fact]
    public void Long_lived_values_leave_their_segment_and_can_be_removed()
    {
        using (var engine = RocksDbEngine.Open(Folder, s_small))
        {
            engine.Put("soon/stays", "1");
            engine.Put("soon/goes", "2");
            AppendAndTrim(engine, "log/", 2000);
            Assert.InRange(Segments.Length, 2, (2 * s_small.SegmentsMax) + 1);
            Assert.Equal("1", engine.Get("soon/stays"));

            var batch = new WriteBatch();
            batch.Delete(B("soon/goes"));
            engine.Write(batch);
            Assert.Equal(1, CountOf(engine, "soon/", "soon0"));
        }

        using var again = RocksDbEngine.Open(Folder, s_small);
        Assert.Equal(1, CountOf(again, "soon/", "soon0"));
    }

    [Fact]
    public void Space_of_deleted_keys_is_reclaimed_even_with_few_writes()
    {
        using var engine = RocksDbEngine.Open(Folder, s_small);
        var random = new Prng(5);
        var value = new byte[1_000];
        var batch = new WriteBatch();
        for (var i = 0; i < 6_000; i++)
        {
            random.Fill(value);
            batch.Clear();
            batch.Put(B($"row/{i:D5}"), value);
            engine.Write(batch);
        }

        batch.Clear();
        batch.DeleteRange(B("row/"), B("row0"));
        engine.Write(batch);
        Assert.InRange(TableBytes(), 5_000_000, long.MaxValue);
        for (var i = 0; i < 200 && TableBytes() > 500_000; i++)
        {
            engine.Put("beat", $"{i}");
            engine.ReclaimSpace();
            Thread.Yield();
        }

        Assert.InRange(TableBytes(), 0, 500_000);
        Assert.Equal(0, CountOf(engine, "row/", "row0"));
    }

    [Fact]
    public void Keys_outside_the_logs_reach_tables()
    {
        using var engine = RocksDbEngine.Open(Folder, s_small);
        AppendAndTrim(engine, "row/", 2000);
        Assert.NotEmpty(Directory.GetFiles(Folder, "*.sst"));
        Assert.Equal(10, CountOf(engine, "row/", "row0"));
    }

    [Fact]
    public void Long_lived_log_entries_are_moved_out_of_their_segment_and_kept()
    {
        using var engine = RocksDbEngine.Open(Folder, s_small);
        var batch = new WriteBatch();
        batch.Put(Entry("log/", 1), new byte[500]);
        engine.Write(batch);
        AppendAndTrim(engine, "log/", 2000, from: 2);

        Assert.InRange(Segments.Length, 2, (2 * s_small.SegmentsMax) + 1);
        Assert.Equal(11, CountOf(engine, "log/", "log0"));

        batch.Clear();
        batch.Delete(Entry("log/", 1));
        engine.Write(batch);
        Assert.Equal(10, CountOf(engine, "log/", "log0"));
    }

    // To move a whole segment at once would hold the thread of a node for long.
    [Fact]
    public void Old_log_entries_move_a_few_with_each_write()
    {
        using var engine = RocksDbEngine.Open(Folder, s_small with { WriteBufferBytes = 1 << 20, SegmentsMax = 8 });
        var (batch, most) = (new WriteBatch(), 0L);
        for (var index = 1; index <= 600; index++)
        {
            var before = engine.YoungLogEntries;
            batch.Clear();
            batch.Put(Entry("log/", index), new byte[300]);
            engine.Write(batch);
            most = Math.Max(most, before + 1 - engine.YoungLogEntries);
        }

        Assert.InRange(most, 1, 3);
        Assert.Equal(600, CountOf(engine, "log/", "log0"));
    }

    [Fact]
    public void Segment_whose_content_is_in_tables_is_not_needed_after_a_restart()
    {
        using (var engine = RocksDbEngine.Open(Folder, s_small))
        {
            for (var i = 0; i < 24; i++)
            {
                engine.Put("k" + i, new string('x', 2000));
            }
        }

        var stored = Segments;
        RocksDbEngine.Open(Folder, s_small).Dispose();
        foreach (var segment in stored)
        {
            // The last start may have reused one of these segments.
            if (File.ReadAllBytes(segment).AsSpan().IndexOf(B(new string('x', 2000))) >= 0)
            {
                File.Delete(segment);
            }
        }

        using var again = RocksDbEngine.Open(Folder, s_small);
        Assert.Equal(24, CountOf(again, "k", "l"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Missing_segment_is_reported(int gone)
    {
        using (var engine = RocksDbEngine.Open(Folder, s_small))
        {
            for (var i = 0; i < 24; i++)
            {
                engine.Put("k" + i, new string('x', 2000));
            }
        }

        Assert.InRange(Segments.Length, 3, 4);
        File.Delete(Segments[gone]);
        var refusal = Assert.Throws<StorageCorruptException>(() => RocksDbEngine.Open(Folder, s_small));
        Assert.Contains("lost writes that were durable", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Unreadable_recent_entry_is_reported()
    {
        using var engine = RocksDbEngine.Open(Folder, s_small);
        AppendAndTrim(engine, "log/", 10);
        using (var segment = File.Open(Segments.Single(), FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite))
        {
            segment.Position = 2500;
            segment.WriteByte(0xFF);
        }

        Assert.Throws<StorageCorruptException>(() => engine.OpenCursor(B("log/"), B("log0")));
        Assert.Throws<StorageCorruptException>(() => engine.TryGet(Entry("log/", 10), out _));
    }

    [Fact]
    public void Missing_log_is_reported()
    {
        using (var engine = RocksDbEngine.Open(Folder, s_small))
        {
            // This is enough data for a table.
            for (var i = 0; i < 100; i++)
            {
                engine.Put("k" + i, new string('x', 2000));
            }
        }

        Directory.Delete(Path.Combine(Folder, "wal"), recursive: true);
        var refusal = Assert.Throws<StorageCorruptException>(() => RocksDbEngine.Open(Folder, s_small));
        Assert.Contains("its write-ahead log, the subfolder wal, is missing", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Batch_may_be_larger_than_a_segment()
    {
        var large = new string('l', 100_000);
        using (var engine = RocksDbEngine.Open(Folder, s_small))
        {
            engine.Put("a", "1");
            engine.Put("large", large);
            engine.Put("z", "2");
        }

        using var again = RocksDbEngine.Open(Folder, s_small);
        Assert.Equal("a large z", again.Keys());
        Assert.Equal(large, again.Get("large"));
    }

    [Fact]
    public void Store_without_configured_log_keys_reads_the_same_data()
    {
        using (var engine = RocksDbEngine.Open(Folder, s_small))
        {
            AppendAndTrim(engine, "log/", 300);
        }

        using var plain = RocksDbEngine.Open(Folder);
        Assert.Equal(10, CountOf(plain, "log/", "log0"));
    }

    private static void AppendAndTrim(RocksDbEngine engine, string name, long count, long from = 1)
    {
        var batch = new WriteBatch();
        for (var i = from; i < from + count; i++)
        {
            batch.Clear();
            batch.Put(Entry(name, i), new byte[500]);
            if (i - 10 >= from)
            {
                batch.Delete(Entry(name, i - 10));
            }

            engine.Write(batch);
        }
    }

    private static byte[] Entry(string name, long index)
    {
        byte[] key = [.. B(name), .. new byte[8]];
        System.Buffers.Binary.BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(4), index);
        return key;
    }

    private static int CountOf(RocksDbEngine reader, string start, string end)
    {
        var count = 0;
        using var cursor = reader.OpenCursor(B(start), B(end));
        for (var more = cursor.SeekAtOrAfter(B(start)); more; more = cursor.MoveNext())
        {
            count++;
        }

        return count;
    }

    private long TableBytes() => Directory.GetFiles(Folder, "*.sst")
        .Sum(static table => new FileInfo(table) is { Exists: true } file ? file.Length : 0);
}
