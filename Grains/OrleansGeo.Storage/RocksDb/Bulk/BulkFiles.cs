namespace OrleansGeo.Storage.RocksDb;

/// <summary>The state of RocksDB with regard to a file.</summary>
internal enum Readiness
{
    /// <summary>It can ingest the file now without a long wait.</summary>
    Ready,

    /// <summary>Its background work must end first.</summary>
    Waiting,

    /// <summary>The open memtable has keys in the span of the file, and must be closed first.</summary>
    InMemtable,
}

/// <summary>The ways by which bulk puts reach RocksDB. The engine fails if one of them does.</summary>
internal interface IBulkTarget
{
    Readiness ReadinessFor(byte[] start, byte[] end);

    void CloseMemtable();

    void Ingest(string path);

    void WriteToMemtable(BulkPiece piece);
}

/// <summary>
/// Empties a <see cref="BulkBuffer"/>. It writes the pieces of a large load to a sorted file, on another thread and one file at a time, and
/// lets RocksDB ingest that. The write-ahead log keeps the pieces until then, so a file that is lost or given up costs only time.
/// </summary>
internal sealed class BulkFiles(BulkBuffer buffer, BulkLimits limits, RunFolder folder, IBulkTarget target) : IDisposable
{
    // A file that waits for RocksDB must not slow down each write.
    private const int BatchesBetweenTries = 32;

    private PendingFile? _file;
    private long _lastId;
    private int _skippedBatches;

    /// <summary>Completes when no file is being written.</summary>
    internal Task Written => _file?.IsWritten ?? Task.CompletedTask;

    /// <summary>The id of the file that is neither ingested nor given up yet; zero if there is none.</summary>
    internal long PendingId => _file is null ? 0 : _lastId;

    /// <summary>The bytes of the puts that RocksDB has got in files.</summary>
    internal long IngestedBytes { get; private set; }

    /// <summary>Ingests the file that is written, and begins the next. Call it after each batch.</summary>
    internal void Advance()
    {
        if (_file is { IsWritten.IsCompleted: true } written && _skippedBatches-- <= 0 && TryFinish(written))
        {
            (_file, _skippedBatches) = (null, 0);
        }

        if (_file is null && buffer.Bytes >= limits.FileBytesMin && FindDue() is { } load)
        {
            _file = Begin(load);
        }
    }

    /// <inheritdoc cref="IStorageEngine.StoreIdleLoads"/>
    internal void StoreIdle()
    {
        buffer.CountPass();
        var movable = limits.MovedBytesMax;
        foreach (var load in buffer.Loads.ToArray())
        {
            if (movable > 0 && (load.IsGivenUp || (load.IsIdle && load.Bytes < limits.FileBytesMin)))
            {
                foreach (var piece in buffer.PiecesOf(load).TakeWhile(_ => movable > 0))
                {
                    movable -= piece.Bytes;
                    Move(piece);
                }
            }
        }

        _skippedBatches = 0;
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
            var bytesMin = load.IsIdle || buffer.Bytes >= limits.BufferBytes / 2 ? limits.FileBytesMin : limits.FileBytes;
            due = !load.IsGivenUp && load.Bytes >= bytesMin && load.Bytes > (due?.Bytes ?? 0) ? load : due;
        }

        return due;
    }

    // A load grows beside its newest pieces: runs overtake each other, and a restore reads its files from the last to the first. A file
    // that spanned such a place would overlap the next one. So it gets the longest sequence of pieces without the newest eighth.
    private static List<BulkPiece> Settled(List<BulkPiece> pieces)
    {
        var newestSettled = pieces.Select(static piece => piece.Number).OrderDescending().ElementAt(pieces.Count / 8);
        var (start, longest) = (0, (Start: 0, Count: 0));
        for (var i = 0; i < pieces.Count; i++)
        {
            start = pieces[i].Number > newestSettled ? i + 1 : start;
            longest = i + 1 - start > longest.Count ? (start, i + 1 - start) : longest;
        }

        // If it grows in many places, a large file is better than a small one that overlaps nothing.
        return longest.Count < pieces.Count / 4 ? pieces : pieces.GetRange(longest.Start, longest.Count);
    }

    private PendingFile Begin(BulkLoad load)
    {
        var all = buffer.PiecesOf(load);
        var (pieces, path) = (load.IsIdle ? all : Settled(all), folder.PathOfBulk(++_lastId));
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
        // RocksDB puts the file above all that it has. So the file must not have a pair that was replaced or deleted since.
        if (file.Load.IsGivenUp || !file.IsWritten.Result || !file.Pieces.TrueForAll(buffer.Contains))
        {
            file.Load.NoteSetback();
            RunFolder.TryDelete(file.Path);
            return true;
        }

        var readiness = target.ReadinessFor([.. file.Pieces[0].FirstKey], [.. file.Pieces[^1].LastKey, 0]);
        if (readiness == Readiness.Ready)
        {
            target.Ingest(file.Path);
            IngestedBytes += file.Pieces.Sum(static piece => (long)piece.Bytes);
            file.Load.NoteIngested();
            file.Pieces.ForEach(buffer.Remove);
            return true;
        }

        if (readiness == Readiness.InMemtable)
        {
            // Others may write between the keys of the load all the time.
            file.Load.NoteSetback();
            if (!file.Load.IsGivenUp)
            {
                target.CloseMemtable();
            }
        }

        _skippedBatches = BatchesBetweenTries;
        return false;
    }

    private sealed record PendingFile(BulkLoad Load, List<BulkPiece> Pieces, string Path, Task<bool> IsWritten);
}
