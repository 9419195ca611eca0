using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>Finds the rows of one read of many keys in batches of columns. One thread uses it at a time.</summary>
internal sealed class BatchLookup(ColumnBatches batches)
{
    private readonly CodecWriter _value = new(0);
    private int _lastRow = -1;

    /// <summary>Returns the work of finding one row.</summary>
    public static int WorkOf(FoundValue found) => 1 + ((found.Value?.Length ?? 0) / MvccReader.BytesPerWork);

    /// <summary>Returns null if no batch has the span of a key. A row that does not exist has no value.</summary>
    public FoundValue? Find(Key key)
    {
        if (batches.Find(key) is not { } batch)
        {
            return null;
        }

        // The keys of a join ascend, and often follow each other.
        _lastRow = batch.Find(key, likelyRow: _lastRow + 1);
        return _lastRow < 0 ? new(key, HlcTimestamp.Zero, null)
            : new(key, batch.VersionAt(_lastRow), batch.ValueAt(_lastRow, _value).ToArray());
    }
}
