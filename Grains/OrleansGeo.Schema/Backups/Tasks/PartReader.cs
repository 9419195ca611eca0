using OrleansGeo.Transactions;

namespace OrleansGeo.Schema.Backups;

/// <summary>
/// Reads the rows of one task into files. It reads the node's own replicas straight from storage, on another thread. The rows of other
/// ranges come in pages, which is much slower, so the task ends at such a range, and the job sends the next one to a follower.
/// </summary>
internal sealed class PartReader(
    FollowerScans scans, ExportThrottle throttle, IBackupLocation location, TaskRun run, BackupTask.Export task, Key start)
{
    // A task for each small range would cost more than its pages.
    private const int HandOverBytes = 1 << 20;

    // A turn ends after this time, also if few rows have changed or the processor is saturated.
    private static readonly TimeSpan s_turnTime = TimeSpan.FromMilliseconds(20);
    private readonly Key _end = new(task.End);
    private bool _mayHandOver = task.Progress is { File: not null, Key: null };
    private bool _hasStorageFailed;

    /// <summary>The first key that is not read yet.</summary>
    public Key Next { get; private set; } = start;

    public bool IsDone => Next >= _end;

    /// <summary>True if the next rows are read from this node's storage.</summary>
    public bool IsLocal => scans.ShouldReadLocally(Next, task.At);

    /// <summary>True if the task should end, after it has read something.</summary>
    public bool ShouldStop => IsDone || run.ShouldReport || (_mayHandOver && scans.IsBoundary(Next) && !IsLocal);

    /// <summary>Reads the rows of the next file.</summary>
    public async Task<RowFileBuilder> ReadFileAsync()
    {
        var file = new RowFileBuilder();
        do
        {
            if (_hasStorageFailed || !IsLocal || !await throttle.TakeTurnAsync(() => TryReadLocallyAsync(file)))
            {
                await ReadPageAsync(file);
            }

            _mayHandOver |= file.Size.Bytes >= HandOverBytes;
        }
        while (!file.IsFull && !ShouldStop);
        return file;
    }

    private async Task<bool> TryReadLocallyAsync(RowFileBuilder file)
    {
        if (await scans.OpenLocalAsync(new(Next, _end), task.Since, task.At) is not { } rows)
        {
            return false;
        }

        // After a failure, the same rows are read as pages. The replica then meets the failure itself, and handles it as in any read.
        var before = file.Size;
        _hasStorageFailed = !await location.ComputeAsync(() => TryCopy(rows, file));
        (file.Size, Next) = _hasStorageFailed ? (before, Next) : (file.Size, rows.Unread.Start);
        return !_hasStorageFailed;
    }

    // Runs on another thread. So does the disposal, which may delete files that storage no longer needs.
    private bool TryCopy(IStoredRows rows, RowFileBuilder file)
    {
        using (rows)
        {
            MvccRowVisitor add = file.Add;
            for (var left = run.Scope.Remaining; rows.TryVisitSome(add);)
            {
                if (rows.Unread.IsEmpty || file.IsFull || left - run.Scope.Remaining > s_turnTime)
                {
                    return true;
                }

                location.Yield();
            }

            return false;
        }
    }

    private async Task ReadPageAsync(RowFileBuilder file)
    {
        var size = await throttle.NextPageAsync(isIncremental: task.Since is not null);
        var reading = task.Since is { } since
            ? scans.ReadChangesAsync(run.Scope, new(Next, _end), since, task.At, size)
            : scans.ReadAsync(run.Scope, new(Next, _end), task.At, size);
        var page = await reading;
        file.Add(page.Rows);
        Next = page.Rest?.Start ?? _end;
    }
}
