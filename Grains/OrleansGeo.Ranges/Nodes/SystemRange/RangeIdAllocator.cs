namespace OrleansGeo.Ranges;

/// <summary>Allocates the ids of the ranges that this node creates by splits.</summary>
internal sealed class RangeIdAllocator(Node node)
{
    private readonly RangeIdPool _pool = new(node.Time);

    /// <summary>Returns an unused id; null if the system range does not answer.</summary>
    public Task<RangeId?> TakeAsync() => _pool.TakeAsync(ReserveAsync);

    private async Task<long?> ReserveAsync(int count)
    {
        var leader = node.LeaderHint(SystemKeys.RangeId);
        if (!leader.IsSome)
        {
            return null;
        }

        var timeout = TimeSpan.FromSeconds(2);
        var read = await node.CallAsync(
            leader, SystemKeys.RangeId, new RangeOperation.Get([SystemKeys.NextId], null), timeout, CancellationToken.None);
        if (read.Outcome is not RangeOutcome.Found { Values: [{ Value: { } value } found] })
        {
            return null;
        }

        var next = SystemRecords.DecodeNextId(value);
        var write = new KeyWrite(
            WriteKind.Put, SystemKeys.NextId, SystemRecords.EncodeNextId(next + count), Precondition.VersionIs(found.Version));
        var answer = await node.CallAsync(leader, SystemKeys.RangeId, node.SystemRange.CreateWrite(write), timeout, CancellationToken.None);
        return answer.Outcome is RangeOutcome.Written ? next : null;
    }
}
