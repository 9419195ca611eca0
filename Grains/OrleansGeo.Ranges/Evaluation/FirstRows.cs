using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>The part of a read of keys that runs on the node's thread. A <see cref="LongLookup"/> does the rest.</summary>
internal static class FirstRows
{
    /// <summary>Returns the rows of the first keys, and the batches of columns that the read may use.</summary>
    public static (ImmutableArray<FoundValue>.Builder Values, BatchLookup? Batches) Read(
        RangeData data, RangeOperation.Get get, HlcTimestamp at)
    {
        var values = ImmutableArray.CreateBuilder<FoundValue>(get.Keys.Length);

        // Only a read of one key passes an announced commit, which no batch shows.
        var batches = get.Keys.Length > 1 && data.Rows.Columns.FollowsWrites ? new BatchLookup(data.Rows.Columns.At(at)) : null;

        // A read that cannot end here does not use storage here: one cursor for all keys is cheaper than one for each.
        var workLeft = data.Rows.Limits.KeysWork;
        var storageWorkLeft = get.At is null ? workLeft : data.Rows.Limits.PinnedKeysWork;
        storageWorkLeft = (get.Keys.Length - 1L) * MvccReader.SeekWork < storageWorkLeft ? storageWorkLeft : 0;
        while (workLeft > 0 && values.Count < get.Keys.Length)
        {
            if (batches?.Find(get.Keys[values.Count]) is { } inBatch)
            {
                values.Add(inBatch);
                workLeft -= BatchLookup.WorkOf(inBatch);
            }
            else if (storageWorkLeft > 0)
            {
                values.Add(data.Find(get.Keys[values.Count], at));
                var work = LongLookup.WorkOf(values[^1]);
                (workLeft, storageWorkLeft) = (workLeft - work, storageWorkLeft - work);
            }
            else
            {
                break;
            }
        }

        return (values, batches);
    }
}
