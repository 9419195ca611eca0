using OrleansGeo.Sql;

namespace OrleansGeo.Protocol;

/// <summary>Where and how much the statements of SQL on a node spill. The default is for a node without a disk.</summary>
internal sealed record SpillSettings
{
    public static SpillSettings Default { get; } = new();

    public ITemporaryDisk Disk { get; init; } = new FilesInMemory();

    /// <summary>The size of the files of all statements together.</summary>
    public long NodeBytesMax { get; init; } = 1L << 30;

    public long StatementBytesMax => NodeBytesMax / 2;

    /// <summary>The memory above which a statement spills. Tests lower it.</summary>
    public long WorkBytesMax { get; init; } = 64L << 20;

    private sealed class FilesInMemory : ITemporaryDisk
    {
        public long FindRoom() => long.MaxValue;

        public Stream CreateFile() => new MemoryStream();
    }
}
