using OrleansGeo.Sql;

namespace OrleansGeo.Simulation;

/// <summary>A disk for temporary files in memory, which shows how they are used.</summary>
internal sealed class SimTemporaryDisk : ITemporaryDisk
{
    private readonly List<OpenFile> _open = [];

    /// <summary>The space for all files.</summary>
    public long CapacityBytes { get; set; } = long.MaxValue;

    /// <summary>Runs before each access.</summary>
    public Action? OnAccess { get; set; }

    public int FilesCreated { get; private set; }

    public long LargestFileBytes { get; private set; }

    /// <summary>The files that are not closed.</summary>
    public IReadOnlyList<MemoryStream> Open => _open;

    public long FindRoom()
    {
        OnAccess?.Invoke();
        return CapacityBytes - _open.Sum(static file => file.Length);
    }

    public Stream CreateFile()
    {
        OnAccess?.Invoke();
        FilesCreated++;
        _open.Add(new(this));
        return _open[^1];
    }

    private sealed class OpenFile(SimTemporaryDisk disk) : MemoryStream
    {
        public override void Write(ReadOnlySpan<byte> buffer)
        {
            disk.OnAccess?.Invoke();
            base.Write(buffer);
            disk.LargestFileBytes = Math.Max(disk.LargestFileBytes, Length);
        }

        public override int Read(Span<byte> buffer)
        {
            disk.OnAccess?.Invoke();
            return base.Read(buffer);
        }

        protected override void Dispose(bool disposing)
        {
            disk._open.Remove(this);
            base.Dispose(disposing);
        }
    }
}
