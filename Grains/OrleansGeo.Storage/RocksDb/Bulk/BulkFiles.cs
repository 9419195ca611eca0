namespace OrleansGeo.Storage.RocksDb;

/// <summary>The result of preparing RocksDB for a file.</summary>
internal enum Readiness
{
    /// <summary>It can ingest the file now without a long wait.</summary>
    Ready,

    /// <summary>Its background work must end first.</summary>
    Waiting,

    /// <summary>The memtable has keys in the span of the file, and is now being written to a table.</summary>
    ClosedMemtable,
}

/// <summary>The ways by which bulk puts reach RocksDB. The engine fails if one of them does.</summary>
internal interface IBulkTarget
{
    Readiness PrepareFor(byte[] start, byte[] end);

    void Ingest(string path);

    void WriteToMemtable(BulkPiece piece);
}

/// <summary>
/// Empties a <see cref="BulkBuffer"/>. It writes the pieces of a large load to a sorted file, on another thread and one file at a time, and
/// lets RocksDB ingest that. The write-ahead log keeps the pieces until then, so a file that is lost or given up costs only time.
/// </summary>
internal sealed class BulkFiles(BulkBuffer buffer, BulkLimits limits, RunFolder folder, IBulkTarget target) : IDisposable
{
    private const int IdlePassesMax = 4;

    // Others write between the keys of the load all the time.
    private const int ClosedMemtablesMax = 3;

    private PendingFile? _file;
    private long _lastId;

    /// <summary>Completes when no file is being written.</summary>
    internal Task Written => _file?.IsWritten ?? Task.CompletedTask;

    /// <summary>The bytes of the puts that RocksDB has got in files.</summary>
    internal long IngestedBytes { get; private set; }

    /// <summary>Ingests the file that is written, and begins the next. Call it after each batch.</summary>
    internal void Advance()
    {
        if (_file is { IsWritten.IsCompleted: true } written && TryFinish(written))
        {
            _file = null;
        }

        if (_file is null && buffer.Bytes >= limits.FileBytesMin && FindDue() is { } load)
        {
            _file = Begin(load);
        }
    }

    /// <inheritdoc cref="IStorageEngine.StoreIdleLoads"/>
    internal void StoreIdle()
    {
        var movable = limits.MovedBytesMax;
        foreach (var load in buffer.Loads.ToArray())
        {
            load.IdlePasses++;
            if (movable > 0 && (load.IsGivenUp || (IsIdle(load) && load.Bytes < limits.FileBytesMin)))
            {
                foreach (var piece in buffer.PiecesOf(load).TakeWhile(_ => movable > 0))
                {
                    movable -= piece.Bytes;
                    Move(piece);
                }
            }
        }

        Advance();
    }

    /// <summary>Moves the pieces that need a section of the write-ahead log to the memtable.</summary>
    internal void MoveSection(long section) => buffer.PiecesOfSection(section).ForEach(Move);

    public void Dispose()
    {
        if (_file is { } file)
        {
            file.IsWritten.Wait();
            RunFolder.TryDelete(file.Path);
        }
    }

    private static bool IsIdle(BulkLoad load) => load.IdlePasses >= IdlePassesMax;

    private void Move(BulkPiece piece)
    {
        target.WriteToMemtable(piece);
        buffer.Remove(piece);
    }

    // The largest load that has filled a file, has ended, or must make room for others.
    private BulkLoad? FindDue()
    {
        BulkLoad? due = null;
        for (var i = 0; i < buffer.Loads.Count; i++)
        {
            var load = buffer.Loads[i];
            var bytesMin = IsIdle(load) || buffer.Bytes >= limits.BufferBytes / 2 ? limits.FileBytesMin : limits.FileBytes;
            due = !load.IsGivenUp && load.Bytes >= bytesMin && load.Bytes > (due?.Bytes ?? 0) ? load : due;
        }

        return due;
    }

    private PendingFile Begin(BulkLoad load)
    {
        // Runs overtake each other. The highest pieces stay, so that a late one does not make the next file overlap this one.
        var all = buffer.PiecesOf(load);
        var (pieces, path) = (IsIdle(load) ? all : all[..(all.Count - (all.Count / 8))], folder.PathOfBulk(++_lastId));
        return new(load, pieces, path, Task.Factory.StartNew(
            () => TryWrite(pieces, path), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default));
    }

    private bool TryWrite(List<BulkPiece> pieces, string path)
    {
        try
        {
            using var file = folder.CreateFile(path);
            foreach (var piece in pieces)
            {
                for (var i = 0; i < piece.Count; i++)
                {
                    var pair = piece[i];
                    file.Put(pair.Key, pair.Value);
                }
            }

            file.Finish();
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    // Returns false while the file must wait.
    private bool TryFinish(PendingFile file)
    {
        file.Load.IsGivenUp = !file.IsWritten.Result || file.ClosedMemtables == ClosedMemtablesMax;

        // RocksDB puts the file above all that it has. So the file must not have a pair that was replaced or deleted since.
        if (file.Load.IsGivenUp || !file.Pieces.TrueForAll(buffer.Contains))
        {
            RunFolder.TryDelete(file.Path);
            return true;
        }

        if (target.PrepareFor(file.Start, file.End) is var readiness and not Readiness.Ready)
        {
            file.ClosedMemtables += readiness == Readiness.ClosedMemtable ? 1 : 0;
            return false;
        }

        target.Ingest(file.Path);
        IngestedBytes += file.Pieces.Sum(static piece => (long)piece.Bytes);
        file.Pieces.ForEach(buffer.Remove);
        return true;
    }

    private sealed record PendingFile(BulkLoad Load, List<BulkPiece> Pieces, string Path, Task<bool> IsWritten)
    {
        public byte[] Start { get; } = Pieces[0].FirstKey.ToArray();

        public byte[] End { get; } = [.. Pieces[^1].LastKey, 0];

        public int ClosedMemtables { get; set; }
    }
}
