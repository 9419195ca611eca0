namespace OrleansGeo.Storage.RocksDb;

/// <summary>Young writes: log entries and short-lived values that are only in the write-ahead log, because most are removed soon.</summary>
internal sealed class YoungWrites(YoungLogs? logs, ShortLivedValues[] shortLived)
{
    /// <summary>Young log entries; null if the store has no log keys.</summary>
    internal YoungLogs? Logs => logs;

    /// <summary>Short-lived values, one item per key space.</summary>
    internal ReadOnlySpan<ShortLivedValues> ShortLived => shortLived;

    /// <summary>True if the key may stay out of RocksDB for now.</summary>
    internal bool MayTake(ReadOnlySpan<byte> key)
    {
        foreach (var values in shortLived)
        {
            if (values.Space.Contains(key))
            {
                return true;
            }
        }

        return logs?.IsLogKey(key) == true;
    }

    /// <summary>Adds a value that a section contains; false if RocksDB must store it, like any other key.</summary>
    internal bool TakePut(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long section)
    {
        foreach (var values in shortLived)
        {
            if (values.TakePut(key, value, section))
            {
                return true;
            }
        }

        return logs?.TakePut(key, section) == true;
    }

    /// <summary>Removes a value; false if RocksDB must remove the key as well.</summary>
    internal bool TakeDelete(ReadOnlySpan<byte> key)
    {
        foreach (var values in shortLived)
        {
            if (values.Space.Contains(key))
            {
                return values.TakeDelete(key);
            }
        }

        return logs?.TakeDelete(key) == true;
    }

    /// <summary>Removes the values of a span. RocksDB must remove the span as well.</summary>
    internal void DeleteRange(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        foreach (var values in shortLived)
        {
            values.DeleteRange(start, end);
        }

        logs?.DeleteRange(start, end);
    }

    /// <summary>Finds a short-lived value that is not in RocksDB; null if only RocksDB can have it.</summary>
    internal byte[]? Find(ReadOnlySpan<byte> key)
    {
        foreach (var values in shortLived)
        {
            if (values.Find(key) is { } found)
            {
                return found;
            }
        }

        return null;
    }
}
