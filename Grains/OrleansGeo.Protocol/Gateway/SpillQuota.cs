namespace OrleansGeo.Protocol;

/// <summary>Counts the space of the files into which the statements of a node spill. Any thread may use it.</summary>
internal sealed class SpillQuota(SpillSettings settings)
{
    private long _reservedBytes;

    public SpillSettings Settings => settings;

    /// <summary>Takes space, unless that exceeds the quota of the node.</summary>
    public bool TryReserve(long bytes)
    {
        var fits = Interlocked.Add(ref _reservedBytes, bytes) <= settings.NodeBytesMax;
        Release(fits ? 0 : bytes);
        return fits;
    }

    public void Release(long bytes) => Interlocked.Add(ref _reservedBytes, -bytes);
}
