namespace OrleansGeo.Sql.Execution;

/// <summary>
/// Runs a subplan for many outer rows, so that the runs share their reads. Each run continues until it needs rows of a table. When all
/// wait, their reads of one scan become one read of the source. This works for every shape of subplan, and it nests. The batcher resumes
/// one run at a time and awaits its next pause, so nothing runs in parallel on any scheduler.
/// </summary>
internal sealed class ReadBatcher : IAsyncDisposable
{
    private readonly Frame _frame;
    private readonly MemoryBudget.Reservation _queued;
    private readonly List<Member> _members = [];
    private readonly List<Feed> _feeds = [];

    private ReadBatcher(Frame frame) => (_frame, _queued) = (frame, frame.Run.Memory.Reserve());

    /// <summary>Calls <paramref name="run"/> with the index and the frame of each list of outer values.</summary>
    public static async ValueTask RunAsync(Frame frame, Batch outerValues, Func<int, Frame, Task> run)
    {
        if (outerValues.Count == 1)
        {
            await run(0, frame with { Outer = outerValues[0] });
            return;
        }

        // After a failure the other runs are never resumed. They hold no cursor of the source, so they need no cleanup.
        await using var batcher = new ReadBatcher(frame);
        for (var index = 0; index < outerValues.Count; index++)
        {
            var member = new Member(batcher._queued);
            batcher._members.Add(member);
            await member.StartAsync(run, index, frame with { Source = member, Outer = outerValues[index] });
        }

        while (batcher._members.Exists(member => member.Awaited is not null))
        {
            batcher._members.RemoveAll(member => member.Awaited is null);
            await batcher.ServeAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        _queued.Dispose();
        foreach (var feed in _feeds)
        {
            await feed.Read.DisposeAsync();
        }
    }

    private async ValueTask ServeAsync()
    {
        // The columns of a read are the same array for all reads of one scan.
        var unopened = _members.Select(member => member.Awaited!).Where(cursor => cursor.Feed is null);
        foreach (var group in unopened.GroupBy(cursor => (cursor.Read.Columns, cursor.Shape)))
        {
            Open([.. group]);
        }

        // The newest read goes first. Otherwise rows of older reads would pile up for the runs that wait for it.
        var served = _feeds.FindLast(feed => _members.Exists(member => member.Awaited!.Feed == feed))!;
        await DistributeAsync(served);
        foreach (var member in _members.Where(member => member.Awaited!.IsReady))
        {
            await member.ResumeAsync();
        }

        foreach (var feed in _feeds.FindAll(feed => feed.HasEnded || !feed.Read.IsNeeded))
        {
            feed.HasEnded = true;
            _feeds.Remove(feed);
            await feed.Read.DisposeAsync();
        }
    }

    // A read is cut only once. Otherwise it could need a call for each other read.
    private void Open(List<Cursor> cursors)
    {
        var reads = cursors.ConvertAll(static cursor => cursor.Read);
        (TableRead Head, TableRead? Tail)[] parts =
            cursors[0].IsContinued ? [.. reads.Select(static read => (read, default(TableRead)))] : ReadHeads.Cut(reads);
        _feeds.Add(new(new(_frame, Array.ConvertAll(parts, static part => part.Head)), cursors));
        for (var i = 0; i < cursors.Count; i++)
        {
            (cursors[i].Feed, cursors[i].Request, cursors[i].Tail) = (_feeds[^1], i, parts[i].Tail);
        }
    }

    private async ValueTask DistributeAsync(Feed feed)
    {
        var rows = await feed.Read.NextAsync();
        feed.HasEnded = rows is null;
        foreach (var row in rows ?? [])
        {
            var requests = feed.Read.FindRequests(row);
            var share = requests.Count == 0 ? 0 : 8 + (MemoryBudget.BytesOf(row) / requests.Count);
            for (var i = 0; i < requests.Count; i++)
            {
                feed.Cursors[requests[i]].Enqueue(row, share);
            }

            await _frame.Run.SpendAsync(0);
        }
    }

    private sealed class Feed(MergedRead read, List<Cursor> cursors)
    {
        public MergedRead Read => read;

        public List<Cursor> Cursors => cursors;

        public bool HasEnded { get; set; }
    }

    /// <summary>One run of the subplan, and the row source that it sees.</summary>
    private sealed class Member(MemoryBudget.Reservation queued) : IRowSource
    {
        private TaskCompletionSource _paused = new();
        private TaskCompletionSource _resumed = new();

        /// <summary>The cursor for which the run waits, or null after its end.</summary>
        public Cursor? Awaited { get; private set; }

        public IRowCursor Open(TableRead read) => new Cursor(this, read, queued);

        public Task StartAsync(Func<int, Frame, Task> run, int index, Frame frame)
        {
            _ = RunToEndAsync();
            return _paused.Task;

            async Task RunToEndAsync()
            {
                try
                {
                    await run(index, frame);
                }
                catch (Exception error)
                {
                    _paused.SetException(error);
                    return;
                }

                _paused.SetResult();
            }
        }

        public Task ResumeAsync()
        {
            var (paused, resumed) = (new TaskCompletionSource(), _resumed);
            (Awaited, _paused, _resumed) = (null, paused, new());
            resumed.SetResult();
            return paused.Task;
        }

        public Task PauseAsync(Cursor cursor)
        {
            var resumed = _resumed.Task;
            Awaited = cursor;
            _paused.SetResult();
            return resumed;
        }
    }

    private sealed class Cursor(Member member, TableRead read, MemoryBudget.Reservation queued) : IRowCursor
    {
        private Batch _rows = [];
        private long _bytes;
        private bool _isClosed;

        public TableRead Read { get; private set; } = read;

        /// <summary>The read that follows when the feed has ended, or null.</summary>
        public TableRead? Tail { get; set; }

        /// <summary>True if <see cref="Read"/> is such a tail.</summary>
        public bool IsContinued { get; private set; }

        /// <summary>Tells reads apart that have no columns, or other spans for the same columns.</summary>
        public object Shape => (Read.Table.Name, Read.Index?.Name, Read.Order, Read.Spans[0].Prefix.Length, IsContinued);

        public Feed? Feed { get; set; }

        public int Request { get; set; }

        public bool IsReady => _rows.Count > 0 || Feed is { HasEnded: true };

        public void Enqueue(SqlValue[] row, long bytes)
        {
            if (!_isClosed)
            {
                queued.Add(bytes);
                _bytes += bytes;
                _rows.Add(row);
            }
        }

        public async ValueTask<IReadOnlyList<SqlValue[]>?> NextAsync()
        {
            if (!IsReady)
            {
                await member.PauseAsync(this);
            }

            if (_rows.Count == 0 && Tail is not null)
            {
                (Read, Tail, Feed, IsContinued) = (Tail, null, null, true);
                await member.PauseAsync(this);
            }

            return _rows.Count == 0 ? null : Take();
        }

        public void Abandon(int span)
        {
            if (Feed is { HasEnded: false })
            {
                Feed.Read.Abandon(Request, Read.Spans[span]);
            }
        }

        public ValueTask DisposeAsync()
        {
            _isClosed = true;
            Take();
            if (Feed is { HasEnded: false })
            {
                Feed.Read.Finish(Request);
            }

            return default;
        }

        private Batch Take()
        {
            queued.Add(-_bytes);
            (var rows, _rows, _bytes) = (_rows, [], 0);
            return rows;
        }
    }
}
