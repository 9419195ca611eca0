using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// Moves rows to the region that uses them, if their table asks for that. A row moves here once callers of this node have used it several
/// times without a write by others in between. The move runs in the background and delays no answer. A row that left this region a moment
/// ago stays away for a while, so that two regions that use it equally do not pass it back and forth. No row leaves its super
/// region in this way.
/// </summary>
internal sealed class Rehoming(GatewayServices core, PlannedRequests planned, RegionalReads reads)
{
    private const int MovingMax = 8;
    private const long StayAwayMs = 30_000;
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);
    private readonly RehomeCounter _counter = new();
    private int _moving;

    /// <summary>Records that a caller of this node used a row.</summary>
    /// <param name="table">Its table.</param>
    /// <param name="key">Its key.</param>
    /// <param name="row">The row, with its stored key and current version.</param>
    /// <param name="before">The version before the write; null for a read.</param>
    public void Note(TableDescriptor table, ImmutableArray<Datum> key, FoundValue row, HlcTimestamp? before)
    {
        var policy = ((TableLocality.RegionalByRow)table.Spec.Locality).Rehome;
        var regions = RowLayout.Of(table).Regions!;
        if (policy == RehomePolicy.Never || (policy == RehomePolicy.OnWrite && before is null)
            || table.PartitionIn(core.Host.Self.Region) is not { } here || regions.PartitionOf(row.Key) == here
            || DroppedTables.IsKeptName(table.Spec.Name) || !MayLeave(table, regions.PartitionOf(row.Key).Region))
        {
            return;
        }

        var nowMs = (long)core.Host.Time.GetElapsedTime(0).TotalMilliseconds;
        if (_counter.Note(regions.NameOf(row.Key), before ?? row.Version, row.Version, nowMs) && _moving < MovingMax)
        {
            _ = MoveAsync(table, key, row.Key, here);
        }
    }

    private bool MayLeave(TableDescriptor table, string home) => core.View.Databases.TryGetValue(table.Database, out var database)
        && Domicile.GroupOf(database.Spec, home)?.Regions.Contains(core.Host.Self.Region) is not false;

    private async Task MoveAsync(TableDescriptor table, ImmutableArray<Datum> key, Key from, TablePartition here)
    {
        _moving++;
        try
        {
            var scope = core.Host.NewRequest(s_timeout);
            var regions = RowLayout.Of(table).Regions!;
            if (await reads.WasHereAsync(scope, table, key, regions.NameOf(from), here, StayAwayMs))
            {
                return;
            }

            var move = new RowWrite(
                WriteKind.Merge, key, [new(regions.Name, Datum.FromString(here.Region))], Precondition.Exists);
            if (RegionalWrite.TryMap(table, move, core.RandomId().AsSpan(), here, out var mapped) is null)
            {
                await planned.RunAsync(scope, PlannedRequest.Of(move, StepWrite.Of(table, mapped)), RequestName.None, from);
            }
        }
        finally
        {
            _moving--;
        }
    }
}
