namespace OrleansGeo.Storage.RocksDb;

// A batch with a run takes effect when its record is in the write-ahead log. The record names the files of the run, which are durable by
// then. The engine syncs the log, lets RocksDB ingest the files, and only then accepts the next batch. So after a crash only the runs of
// the last batch can be missing in RocksDB, and recovery ingests them if their files are still there. See docs/adr/0030.
public sealed unsafe partial class RocksDbEngine
{
    private readonly RunFolder _runs;
    private readonly MemtableProbe _memtables;

    public ISortedRunWriter CreateRun(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
    {
        ThrowIfUnusable();
        SortedRunWriter.CheckSpan(start, end);
        if (_options.MayBeYoung(start, end))
        {
            throw new ArgumentException("The span of a run must contain no log keys and no short-lived keys.", nameof(start));
        }

        return _runs.Create(start, end);
    }

    public bool PrepareFor(SortedRun run)
    {
        ThrowIfUnusable();
        var readiness = ReadinessFor(run.Start, run.End);
        if (readiness == Readiness.InMemtable)
        {
            CloseMemtableForFile();
        }

        return readiness == Readiness.Ready;
    }

    private Readiness ReadinessFor(byte[] start, byte[] end)
    {
        // A file may join the first level.
        if (IsFirstLevelCrowded())
        {
            return Readiness.Waiting;
        }

        NoteStored();
        return !_memtables.Overlaps(start, end) ? Readiness.Ready : _closedMemtables.Count > 0 ? Readiness.Waiting : Readiness.InMemtable;
    }

    internal void CloseMemtableForFile()
    {
        // The active segment continues, so this memtable covers only the segments before it.
        SyncLog();
        CloseMemtable(_log.ActiveNumber - 1, waits: false);
    }

    private void WriteWithRuns(WriteBatch batch, List<SortedRun> runs)
    {
        runs.ForEach(_runs.Take);
        Log(batch);

        // Tables must contain nothing that the log can lose: neither the runs, nor a memtable that RocksDB closes for them.
        SyncLog();
        Ingest(runs.SelectMany(_runs.PathsOf));
        runs.ForEach(run => _bulk.RemoveRange(run.Start, run.End));
        Apply(_bulk.Take(new ReplacedSpans(runs).Filter(batch), _log.LastSection));
    }

    private void Ingest(IEnumerable<string> paths)
    {
        if (_runs.Ingest([.. paths]) is { } text)
        {
            throw FailBy("A write to", text);
        }
    }

    // Reads the log once before it is applied, and completes the runs of its last batch.
    private ReplacedSpans RecoverRuns()
    {
        List<SortedRun> all = [], last = [];
        _log.Recover(batch => all.AddRange(last = batch.Runs() ?? []));
        if (last.Count > 0 && last.TrueForAll(_runs.Holds))
        {
            Ingest(last.SelectMany(_runs.PathsOf));
        }

        // The rest of the recovery may need their space.
        _runs.Clear();
        return new(all);
    }
}
