using OrleansGeo.Tables;

namespace OrleansGeo.Sdk.Providers;

/// <summary>Strong reads of single rows, of which concurrent ones share a request.</summary>
internal sealed class BatchedReads<TRow>
    where TRow : class
{
    private readonly ProviderTable<TRow> _table;
    private readonly Batcher<RowKey, RowRead<TRow>> _batches;
    private volatile bool _hasLeftRegion;

    /// <summary>Creates the reads of a table, with a limit for the keys of one request.</summary>
    public BatchedReads(ProviderTable<TRow> table, int keysMax) => (_table, _batches) = (table, new(table.Client, keysMax, ReadAllAsync));

    public async Task<RowRead<TRow>> ReadAsync(RowKey key, CancellationToken cancellation)
    {
        var table = await _table.OpenAsync(cancellation);
        var info = (await table.FitAsync(cancellation)).Table;

        // A row of this region must not wait for others that are looked for in all regions. A region may also be added later.
        var isAlone = info.Spec.Locality is TableLocality.RegionalByRow && (info.Partitions.Length > 1 || _hasLeftRegion);
        if (isAlone)
        {
            return await table.GetAsync(key, ReadBound.Strong, cancellation);
        }

        return await _batches.CallAsync(key, cancellation);
    }

    private async Task ReadAllAsync(List<BatchedCall<RowKey, RowRead<TRow>>> calls)
    {
        var table = await _table.OpenAsync(CancellationToken.None);
        ImmutableArray<RowRead<TRow>> reads;
        if (calls is [var only])
        {
            reads = [await table.GetAsync(only.Request, ReadBound.Strong)];
        }
        else
        {
            reads = await table.GetManyAsync(calls.Select(static call => call.Request), ReadBound.Strong);
        }

        _hasLeftRegion |= reads[0].RoundTrips > 0;
        foreach (var (call, read) in calls.Zip(reads))
        {
            call.TrySetResult(read);
        }
    }
}
