using System.Runtime.InteropServices;

namespace OrleansGeo.Files.Ordering;

/// <summary>Bytes that are read and written at any position. They are in memory while they are few, and then in a scratch file.</summary>
internal sealed class ScratchSpace(ImportOptions options) : IDisposable
{
    private const int StepBytes = 4 << 20;

    private Stream _bytes = new MemoryStream();
    private long _allowed = StepBytes;

    /// <summary>The position after the last byte.</summary>
    public long End { get; private set; }

    /// <summary>Adds zeros at the end, and returns the position of the first.</summary>
    public long Reserve(long count)
    {
        var start = End;
        End += count;
        if (End > _allowed)
        {
            Grow();
        }
        else if (End > _bytes.Length)
        {
            _bytes.SetLength(End);
        }

        return start;
    }

    public T Read<T>(long position)
        where T : unmanaged
    {
        var value = default(T);
        Read(position, MemoryMarshal.AsBytes(new Span<T>(ref value)));
        return value;
    }

    public void Read(long position, Span<byte> bytes)
    {
        _bytes.Position = position;
        _bytes.ReadExactly(bytes);
    }

    public void Write<T>(long position, T value)
        where T : unmanaged => WriteBytes(position, MemoryMarshal.AsBytes(new ReadOnlySpan<T>(in value)));

    public void WriteBytes(long position, ReadOnlySpan<byte> bytes)
    {
        _bytes.Position = position;
        _bytes.Write(bytes);
    }

    public void Dispose() => _bytes.Dispose();

    private void Grow()
    {
        if (!options.HasScratchRoom(End + StepBytes - _allowed))
        {
            throw new FileRefusedException(FileRefusedException.NoRoomCode, "the disk has no room to put parents before their children");
        }

        if (_allowed == StepBytes)
        {
            using var memory = (MemoryStream)_bytes;
            _bytes = options.CreateScratchFile();
            memory.WriteTo(_bytes);
        }

        _allowed = End + StepBytes;
        _bytes.SetLength(_allowed);
    }
}
