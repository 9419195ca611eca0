using OrleansGeo.Storage;
using OrleansGeo.Transactions;

namespace OrleansGeo.Ranges;

/// <summary>
/// The cursors of one <see cref="LongRead"/>, one for each thread that works on it. All show storage as it was when this was created. Call
/// it on the node's thread.
/// </summary>
internal sealed class ScanReaders : IDisposable
{
    private readonly Node _node;
    private readonly NodeScheduler _scheduler;
    private readonly LongRead _read;
    private readonly StorageBounds _bounds;
    private readonly IStorageSnapshot? _view;
    private readonly DeletedRows.Watch? _watch;
    private readonly Stack<(MvccReader Reader, DetachedCursor Cursor)> _idle = new();

    public ScanReaders(Node node, NodeScheduler scheduler, LongRead read)
    {
        (_node, _scheduler, _read, _bounds) = (node, scheduler, read, MvccKey.SpanBounds(read.Span));
        _idle.Push((new(), node.Storage.OpenDetachedCursor(_bounds.Start, _bounds.End, read.IsBulk)));
        _view = scheduler.ScanThreads > 1 && DividedScan.Fits(read.Scan) ? node.Storage.OpenSnapshot(_bounds.Start, _bounds.End) : null;
        _watch = read.Scan is { } scan ? node.Rows.Deleted.BeginWatch(scan.Rest) : null;
    }

    /// <summary>True if several pieces may run at once.</summary>
    public bool AllowsParts => _view is not null;

    /// <summary>Runs the next piece of a read that is not a scan.</summary>
    public Task ContinueAsync() => RunAsync(_read.Continue);

    /// <summary>Does the next piece of the scan or of one of its parts, and returns its progress if it goes forward.</summary>
    public async Task<KeyStride> ContinueAsync(RowScan scan)
    {
        var (from, workBefore) = (scan.Rest.Start, scan.Work);
        await RunAsync((reader, cursor, work) => reader.Continue(cursor, scan, work));
        _node.Rows.Deleted.Learn(scan, _watch);
        LoadMeter.CountPiece(_node, _read.Range, scan, scan.Work - workBefore);
        return KeyStride.Of(new(from, scan.Rest.Start), scan.Work - workBefore);
    }

    /// <summary>No piece may be running.</summary>
    public void Dispose()
    {
        _watch?.Dispose();
        foreach (var (_, cursor) in _idle)
        {
            cursor.Dispose();
        }

        _view?.Dispose();
    }

    private async Task RunAsync(Action<MvccReader, IOrderedCursor, int> piece)
    {
        var (reader, cursor) = _idle.TryPop(out var idle) ? idle : (new(), _view!.OpenDetachedCursor(_bounds.Start, _bounds.End));
        var work = _node.Rows.Limits.PieceWork;
        try
        {
            if (_read.Scan is not null || _read.IsBulk)
            {
                await _scheduler.ScanWithLowPriorityAsync(Read);
            }
            else
            {
                await _scheduler.RunBesideAsync(Read);
            }
        }
        finally
        {
            _idle.Push((reader, cursor));
        }

        bool Read() => cursor.Use(opened =>
        {
            piece(reader, opened, work);
            return true;
        });
    }
}
