using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using OrleansGeo.Primitives;

namespace OrleansGeo.Storage.RocksDb;

/// <summary>
/// One file of the write-ahead log. Its blocks are allocated when it is created, and the file is reused. So a sync writes only data and no
/// metadata, which takes about a third less time than for a growing file.
/// <para>
/// Format 1, integers little-endian. Header, 48 bytes: magic (8), number of the segment (8), sequence of its first record (8), number of
/// the oldest segment that was needed when this one was begun (8), checksum of these (4), zeros (12). Record: size of the batch in bytes
/// (4), checksum (4), sequence (8), the batch. Checksums are CRC-32C. The segment ends at the first bad record, or at a record with an
/// unexpected sequence, which is left from an earlier use of the file.
/// </para>
/// </summary>
internal sealed partial class WalSegment : IDisposable
{
    internal const int HeaderBytes = 48;
    private const int CheckedBytes = 32;
    internal const int RecordHeaderBytes = 16;

    /// <summary>The usual size of a block of the file system.</summary>
    internal const int BlockBytes = 4096;

    private const ulong Magic = 0x3130_4C41_574F_4547;
    private const int Interrupted = 4;
    private const int InvalidArgument = 22;
    private const int NotSupported = 95;

    private readonly SafeFileHandle _file;
    private readonly Action<string>? _synced;
    private readonly byte[] _header = new byte[HeaderBytes];
    private long _size;

    private WalSegment(string path, SafeFileHandle file, Action<string>? synced)
    {
        _synced = synced;
        Path = path;
        _file = file;
        _size = RandomAccess.GetLength(file);
    }

    internal string Path { get; }

    /// <summary>The number of the segment; 0 if the file contains none.</summary>
    internal long Number { get; private set; }

    /// <summary>The sequence of the first record.</summary>
    internal long FirstSequence { get; private set; }

    /// <summary>The oldest segment that was needed when this one was begun.</summary>
    internal long OldestNeeded { get; private set; }

    /// <summary>The position of the next record.</summary>
    internal long Written { get; set; }

    /// <summary>The number of entries that were written here and are not in RocksDB.</summary>
    internal long YoungEntries { get; set; }

    /// <summary>The segment may be freed once tables contain all writes up to the end of the segment with this number.</summary>
    internal long NeededUntilStored { get; set; }

    /// <summary>True if the present content of the file must not outlast its segment.</summary>
    internal bool MustBePurged { get; set; }

    internal static WalSegment Open(string path, Action<string>? synced)
    {
        var file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite);
        var segment = new WalSegment(path, file, synced);
        segment.ReadHeader();
        return segment;
    }

    /// <summary>
    /// Begins a segment in this file, with space for the given number of bytes. The header is durable before any record is written.
    /// Otherwise a power failure could leave the old header before new records.
    /// </summary>
    internal void Begin(long number, long firstSequence, long oldestNeeded, long bytes)
    {
        if (_size < bytes)
        {
            Allocate(bytes);
        }

        Number = number;
        FirstSequence = firstSequence;
        OldestNeeded = oldestNeeded;
        YoungEntries = 0;
        NeededUntilStored = number;
        BinaryPrimitives.WriteUInt64LittleEndian(_header, Magic);
        BinaryPrimitives.WriteInt64LittleEndian(_header.AsSpan(8), number);
        BinaryPrimitives.WriteInt64LittleEndian(_header.AsSpan(16), firstSequence);
        BinaryPrimitives.WriteInt64LittleEndian(_header.AsSpan(24), oldestNeeded);
        BinaryPrimitives.WriteUInt32LittleEndian(_header.AsSpan(CheckedBytes), Crc32C.Append(0, _header.AsSpan(0, CheckedBytes)));
        RandomAccess.Write(_file, _header, 0);
        Sync();
        Written = HeaderBytes;
        if (MustBePurged)
        {
            CutAt(HeaderBytes);
            Allocate(bytes);
            Sync();
        }
    }

    /// <summary>Empties the file. The header of the newest segment must not need it.</summary>
    internal void Clear()
    {
        CutAt(0);
        Number = 0;
        Sync();
    }

    /// <summary>True if a batch of this size fits.</summary>
    internal bool Fits(int batchBytes) => Written + RecordHeaderBytes + batchBytes <= _size;

    /// <summary>
    /// Appends a record of the given length. The buffer has space for the record header before the batch, and for a block after it.
    /// </summary>
    internal void Append(Span<byte> buffer, int length, long sequence)
    {
        var record = buffer[..length];
        BinaryPrimitives.WriteInt32LittleEndian(record, record.Length - RecordHeaderBytes);
        BinaryPrimitives.WriteInt64LittleEndian(record[8..], sequence);
        BinaryPrimitives.WriteUInt32LittleEndian(record[4..], RecordChecksum(record));

        // If the record reaches a new block, fill the rest of that block with zeros. To write only a part of a block, the kernel first
        // reads its old content from the disk, unless that is still cached from the last use of the file.
        var end = Written + length;
        var padding = end / BlockBytes * BlockBytes < Written ? 0 : (int)Math.Min(-end & (BlockBytes - 1), _size - end);
        buffer.Slice(length, padding).Clear();
        RandomAccess.Write(_file, buffer[..(length + padding)], Written);
        Written = end;
    }

    /// <summary>
    /// Reads the record at an offset into the buffer, which grows as needed. Null if there is no valid record: the segment ends here.
    /// </summary>
    internal (long Sequence, int Bytes)? Read(long offset, ref byte[] buffer)
    {
        if (offset + RecordHeaderBytes > _size || !Fill(buffer.AsSpan(0, RecordHeaderBytes), offset))
        {
            return null;
        }

        var length = BinaryPrimitives.ReadInt32LittleEndian(buffer);
        if (length <= 0 || length > _size - offset - RecordHeaderBytes)
        {
            return null;
        }

        if (buffer.Length < RecordHeaderBytes + length)
        {
            Array.Resize(ref buffer, Math.Max(buffer.Length * 2, RecordHeaderBytes + length));
        }

        var record = buffer.AsSpan(0, RecordHeaderBytes + length);
        return Fill(record[RecordHeaderBytes..], offset + RecordHeaderBytes)
            && BinaryPrimitives.ReadUInt32LittleEndian(record[4..]) == RecordChecksum(record)
            ? (BinaryPrimitives.ReadInt64LittleEndian(record[8..]), length)
            : null;
    }

    /// <summary>True if a file has a segment whose records are valid up to an offset. May be called from any thread.</summary>
    internal static bool IsReadable(string path, long number, long end)
    {
        using var segment = new WalSegment(path, File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite), null);
        segment.ReadHeader();
        var (buffer, at) = (new byte[BlockBytes], (long)HeaderBytes);
        for (var next = segment.FirstSequence; at < end && segment.Read(at, ref buffer) is { } record && record.Sequence == next; next++)
        {
            at += RecordHeaderBytes + record.Bytes;
        }

        return segment.Number == number && at == end;
    }

    /// <summary>Syncs all data written so far to the disk. May be called from any thread.</summary>
    internal void Sync()
    {
        if (!OperatingSystem.IsLinux())
        {
            RandomAccess.FlushToDisk(_file);
            return;
        }

        if (FDataSync(_file) != 0)
        {
            throw new IOException($"{Path} cannot be synced (error {Marshal.GetLastPInvokeError()})");
        }

        _synced?.Invoke(Path);
    }

    public void Dispose() => _file.Dispose();

    private void CutAt(long bytes)
    {
        RandomAccess.SetLength(_file, bytes);
        (_size, MustBePurged) = (bytes, false);
    }

    // Allocate the blocks first, then set the length: a full disk is detected here, and later writes change neither.
    private void Allocate(long bytes)
    {
        if (OperatingSystem.IsLinux())
        {
            int error;
            do
            {
                error = PosixFAllocate(_file, 0, bytes);
            }
            while (error == Interrupted);

            if (error != 0 && error != NotSupported && error != InvalidArgument)
            {
                throw new IOException($"{Path} cannot be extended to {bytes} bytes (error {error})");
            }
        }

        if (RandomAccess.GetLength(_file) < bytes)
        {
            RandomAccess.SetLength(_file, bytes);
        }

        _size = bytes;
    }

    private void ReadHeader()
    {
        if (Fill(_header, 0)
            && BinaryPrimitives.ReadUInt64LittleEndian(_header) == Magic
            && BinaryPrimitives.ReadUInt32LittleEndian(_header.AsSpan(CheckedBytes)) == Crc32C.Append(0, _header.AsSpan(0, CheckedBytes)))
        {
            Number = BinaryPrimitives.ReadInt64LittleEndian(_header.AsSpan(8));
            FirstSequence = BinaryPrimitives.ReadInt64LittleEndian(_header.AsSpan(16));
            OldestNeeded = BinaryPrimitives.ReadInt64LittleEndian(_header.AsSpan(24));
        }
    }

    private bool Fill(Span<byte> bytes, long offset)
    {
        var filled = 0;
        while (filled < bytes.Length)
        {
            var count = ReadSome(bytes[filled..], offset + filled);
            if (count == 0)
            {
                return false;
            }

            filled += count;
        }

        return true;
    }

    private int ReadSome(Span<byte> bytes, long offset)
    {
        const int InputOutputError = 5;
        try
        {
            return RandomAccess.Read(_file, bytes, offset);
        }
        catch (IOException failure) when (failure.HResult == InputOutputError)
        {
            throw new StorageCorruptException($"{Path} cannot be read at byte {offset}: {failure.Message}", failure);
        }
    }

    // The checksum has a nonzero start, so that a record of zeros is not valid.
    private static uint RecordChecksum(ReadOnlySpan<byte> record) =>
        Crc32C.Append(Crc32C.Append(uint.MaxValue, record[..4]), record[8..]);

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int FDataSync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "posix_fallocate")]
    internal static partial int PosixFAllocate(SafeFileHandle file, long offset, long bytes);
}
