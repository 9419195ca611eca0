using OrleansGeo.Sql.Execution;

namespace OrleansGeo.Sql;

/// <summary>
/// The file into which one statement spills, or the temporary tables of one session, within the quotas of its node. See docs/adr/0072.
/// </summary>
internal sealed class StatementFile : ISpillFile, ITemporarySpace
{
    private readonly SpillQuota _quota;
    private readonly NodeMetrics? _metrics;
    private readonly TemporaryFile _file;
    private long _bytes;

    public StatementFile(SpillQuota quota, NodeMetrics? metrics) => (_quota, _metrics, _file) = (quota, metrics, new(this, NoRoom));

    public bool IsOfTemporaryTables { get; init; }

    private SpillSettings Settings => _quota.Settings;

    private string Owner => IsOfTemporaryTables ? "a connection with temporary tables" : "a statement";

    private string Advice => IsOfTemporaryTables ? "drop some of these tables" : "let it sort, group or join fewer rows";

    public FilePage Write(ReadOnlySpan<byte> page)
    {
        var written = _file.Write(page);
        _metrics?.Spilled(page.Length);
        return written;
    }

    public void Read(FilePage page, Span<byte> destination) => _file.Read(page, destination);

    public void Free(FilePage page) => _file.Free(page);

    // The ranges of the node may grow while the statement runs, and they come first.
    public void CheckRoom()
    {
        if (!HasRoom(0))
        {
            throw NoRoom();
        }
    }

    public void Dispose() => _file.Dispose();

    Stream ITemporarySpace.CreateFile() => Settings.Disk.CreateFile();

    bool ITemporarySpace.TryReserve(long bytes)
    {
        if (_bytes + bytes > Settings.StatementBytesMax)
        {
            throw OverQuota(Owner, Settings.StatementBytesMax, Advice);
        }

        if (!HasRoom(bytes))
        {
            return false;
        }

        if (!_quota.TryReserve(bytes))
        {
            throw OverQuota("all statements and temporary tables of this node together", Settings.NodeBytesMax, "wait until some end");
        }

        _bytes += bytes;
        return true;
    }

    void ITemporarySpace.Release(long bytes) => _quota.Release(bytes);

    private static SqlException OverQuota(string statements, long bytesMax, string advice) => new(
        SqlStates.ConfiguredLimitExceeded,
        $"{statements} can keep at most {bytesMax >> 20} MiB of rows on disk; {advice}, or raise --spill-disk-mb");

    private SqlException NoRoom() => new(
        SqlStates.DiskFull,
        $"{Owner} does not fit into memory, and the disk of this node has too little free space for its rows; {Advice}, or add space");

    private bool HasRoom(long bytes)
    {
        try
        {
            return bytes <= Settings.Disk.FindRoom();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new SqlException(SqlStates.IoError, "the node could not measure the disk of its temporary files");
        }
    }
}
