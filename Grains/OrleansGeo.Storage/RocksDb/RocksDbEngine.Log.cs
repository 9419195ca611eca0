using OrleansGeo.Primitives;

namespace OrleansGeo.Storage.RocksDb;

// The engine's own write-ahead log; that of RocksDB is off. A write goes to the log first and then to a memtable. Young writes (log
// entries, short-lived values and bulk puts) go only to the log.
//
// A memtable is closed, so that a table is made from it, only here, right after the log was synced. So no table contains data that the log
// could lose in a power failure. A segment is freed when tables contain every memtable that was open while the segment was written, and
// none of its entries is young. The entries that are still young in an old segment move to the memtable, a few with each write.
public sealed unsafe partial class RocksDbEngine
{
    internal const string LogFolder = "wal";

    // RocksDB's memory overhead per entry, in addition to the key and the value.
    private const int KeyOverheadBytes = 64;

    // If so many closed memtables are not tables yet, RocksDB blocks the caller that closes another one.
    private const int ClosedMemtablesMax = 2;

    private readonly RocksDbOptions _options;
    private readonly WriteAheadLog _log;
    private readonly YoungWrites _young;
    private readonly WriteBatch _moved = new();

    // For each closed memtable that may not be a table yet, the last segment that it covers, oldest first.
    private readonly Queue<long> _closedMemtables = new();
    private long _memtableBytes;
    private long _storedSegment;

    // The bytes of old sections that may be read now. Each write adds twice its size, so they are emptied faster than new ones fill.
    private long _movableBytes;

    private void Log(WriteBatch batch)
    {
        try
        {
            if (_log.MustRoll(batch) || MustCloseMemtable())
            {
                Roll(batch);
            }

            _log.Append(batch);
        }
        catch (IOException reason)
        {
            throw Fail($"A write to the store in {Folder} failed: {reason.Message}");
        }
    }

    // While tables are written too slowly, a memtable grows to twice its size before a write has to wait.
    private bool MustCloseMemtable() =>
        _memtableBytes >= _options.WriteBufferBytes && (_memtableBytes >= 2 * _options.WriteBufferBytes || !AreTablesLate());

    private bool AreTablesLate()
    {
        if (_closedMemtables.Count >= ClosedMemtablesMax)
        {
            NoteStored();
        }

        return _closedMemtables.Count >= ClosedMemtablesMax;
    }

    internal void RollNow()
    {
        try
        {
            _moved.Clear();
            Roll(_moved, closes: true);
        }
        catch (IOException reason)
        {
            throw Fail($"A write to the store in {Folder} failed: {reason.Message}");
        }
    }

    private void Apply(WriteBatch batch)
    {
        var encoded = _encoder.Encode(batch, _young, _log.LastSection);
        if (encoded.IsEmpty)
        {
            return;
        }

        WriteToMemtable(encoded);
        _recent.Add(batch, encoded.Length, _young);
    }

    private void WriteToMemtable(ReadOnlySpan<byte> encoded)
    {
        if (TryWrite(encoded) is { } text)
        {
            throw FailBy("A write to", text);
        }

        _memtableBytes += encoded.Length + ((long)_encoder.Count * KeyOverheadBytes);
    }

    // Returns the error, if any.
    private string? TryWrite(ReadOnlySpan<byte> encoded)
    {
        byte* error = null;
        fixed (byte* bytes = encoded)
        {
            var native = RocksDbNative.BatchCreateFrom(bytes, (nuint)encoded.Length);
            _count.Add(1);
            RocksDbNative.Write(_db.Value, _writeOptions.Value, native, &error);
            RocksDbNative.BatchDestroy(native);
            _count.Add(-1);
        }

        return RocksDbError.Take(error);
    }

    // Called when the active segment or the memtable is full.
    private void Roll(WriteBatch batch, bool closes = false)
    {
        SyncLog();
        NoteStored();
        var isLong = _log.UsedCount >= _options.SegmentsMax;
        if (isLong)
        {
            StoreYoungUpTo(_log.Oldest.Number);
        }

        // There are far too many segments: tables are written more slowly than segments are filled. So the write waits.
        var waits = _log.UsedCount >= 2 * _options.SegmentsMax;
        var keepsOldest = isLong && _log.Oldest.NeededUntilStored > _closedMemtables.LastOrDefault();
        if (closes || waits || _memtableBytes == 0 || MustCloseMemtable() || (keepsOldest && !AreTablesLate()))
        {
            CloseMemtable(_log.ActiveNumber, waits);
            NoteStored();
        }

        _log.Roll(batch);
    }

    // Closed memtables become tables in order.
    internal void NoteStored()
    {
        ulong waiting = 0;
        if (_closedMemtables.Count > 0 && RocksDbNative.PropertyInt(_db.Value, "rocksdb.num-immutable-mem-table", &waiting) == 0)
        {
            while (_closedMemtables.Count > (int)waiting)
            {
                _storedSegment = _closedMemtables.Dequeue();
            }
        }

        if (_closedMemtables.Count == 0)
        {
            _memtables.NoteAllStored();
        }

        _log.Free(_storedSegment);
    }

    // The log is synced, and nothing more is written to the covered segment. If waits is true, wait until all memtables closed so far are
    // tables.
    internal void CloseMemtable(long covered, bool waits)
    {
        if (_memtableBytes > 0 || (waits && _closedMemtables.Count > 0))
        {
            byte* error = null;
            RocksDbNative.FlushOptionsWait(_flushOptions.Value, waits ? (byte)1 : (byte)0);
            RocksDbNative.Flush(_db.Value, _flushOptions.Value, &error);
            if (RocksDbError.Take(error) is { } text)
            {
                throw FailBy("A write to", text);
            }
        }

        if (_memtableBytes > 0)
        {
            _memtableBytes = 0;
            _closedMemtables.Enqueue(covered);
            _memtables.NoteClosed();
        }
        else if (_closedMemtables.Count == 0)
        {
            _storedSegment = covered;
        }
    }

    internal void SyncLog()
    {
        try
        {
            _ = _log.Sync();
        }
        catch (IOException reason)
        {
            throw Fail($"A sync of the store in {Folder} failed: {reason.Message}");
        }
    }

    private void StoreYoungOf(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        if (_young.Logs?.MayHold(start, end) == true)
        {
            StoreYoung();
        }

        foreach (var values in _young.ShortLived)
        {
            if (values.MayHold(start, end))
            {
                _moved.Clear();
                values.Move(start, end, _moved, _log.KeepUntilStored);
                StoreMoved();
            }
        }
    }

    internal void StoreYoung() => StoreYoungUpTo(long.MaxValue);

    private void StoreYoungUpTo(long segment)
    {
        while (_log.OldestYoung(segment) is { } section)
        {
            StoreYoungOf(section);
        }
    }

    // A segment is emptied early enough that its entries are in a table by the time that the log is long.
    private void StoreSomeYoung(WriteBatch written)
    {
        var old = _log.ActiveNumber - Math.Max(1, _options.SegmentsMax * 5 / 8);
        for (_movableBytes += 2L * written.Bytes; _movableBytes > 0;)
        {
            if (_log.OldestYoung(old) is not { } section)
            {
                _movableBytes = 0;
                return;
            }

            StoreYoungOf(section);
            _movableBytes -= section.End - section.Start;
        }
    }

    // The entries stay in the log until the memtable that receives them now is stored.
    private void StoreYoungOf(WalSection section)
    {
        _bulkFiles.MoveSection(section.Number);
        _moved.Clear();
        if (_young.Logs is { Count: > 0 } logs)
        {
            try
            {
                _log.Read(section, batch => logs.Pick(section.Number, batch, _moved));
            }
            catch (IOException reason)
            {
                throw Fail($"A read from the store in {Folder} failed: {reason.Message}");
            }
            catch (StorageCorruptException damage)
            {
                throw FailAsDamaged(damage.Message);
            }

            logs.NoteStored(_moved);
        }

        for (var i = 0; i < _young.ShortLived.Length && section.YoungEntries > 0; i++)
        {
            _young.ShortLived[i].Move(section.Number, _moved);
        }

        Invariant.Holds(section.YoungEntries == 0);
        StoreMoved();
        _log.KeepUntilStored(section.Number);
    }

    /// <summary>Writes a key as RocksDB has it already, so that the memtable is not empty.</summary>
    internal void TouchMemtable()
    {
        byte[] key = [0];
        using var cursor = OpenStoredCursor(0, key, [0, 0]);
        _moved.Clear();
        if (cursor.SeekAtOrAfter(key))
        {
            _moved.Put(key, cursor.Value);
        }
        else
        {
            _moved.Delete(key);
        }

        StoreMoved();
    }

    private void StoreMoved()
    {
        if (!_moved.IsEmpty)
        {
            WriteToMemtable(_encoder.Encode(_moved, null, 0));
        }
    }

    // So that a later removal of such a key knows that RocksDB contains it.
    private void FindStoredShortLivedKeys()
    {
        foreach (var values in _young.ShortLived)
        {
            using var cursor = OpenStoredCursor(0, values.Space.Start, values.Space.End);
            for (var more = cursor.SeekAtOrAfter(values.Space.Start); more; more = cursor.MoveNext())
            {
                values.NoteStored(cursor.Key);
            }
        }
    }

    private void Recover()
    {
        FindStoredShortLivedKeys();
        var replaced = RecoverRuns();
        _log.Recover(batch => Apply(replaced.Filter(batch)));
        if (_log.Sequence < _mark.Sequence)
        {
            throw OpenLog.LostWrites(Folder, _log.Sequence, _mark.Sequence);
        }

        StoreYoung();
        CloseMemtable(_log.ActiveNumber, waits: true);
        _closedMemtables.Clear();
        _log.BeginAfterRecovery();
    }

    // The highest index of a log that RocksDB contains.
    private ulong? HighestStored(byte[] name)
    {
        var keys = _options.LogKeys!;
        var above = keys.Above(name);
        using var cursor = OpenStoredCursor(0, keys.KeyOf(name, 0), above);
        return !cursor.SeekBefore(above) ? null
            : keys.Contains(cursor.Key) ? keys.IndexOf(cursor.Key)
            : ulong.MaxValue;
    }

    // Runs on the sync thread.
    private void SyncNow()
    {
        if (Failure is { } failure)
        {
            throw new StorageFailedException(failure.Message, failure);
        }

        try
        {
            _mark.Write(_log.Sync());
        }
        catch (IOException reason)
        {
            throw Fail($"A sync of the store in {Folder} failed: {reason.Message}");
        }
    }
}
