using System.Globalization;
using NpgsqlTypes;
using OrleansGeo.Cli.Moving.Source;
using OrleansGeo.Cli.Moving.Target;

namespace OrleansGeo.Cli.Moving.Rows;

/// <summary>Applies the transactions of the source. Between its calls, the target is a state that the source has had.</summary>
/// <remarks>
/// The source may forget only the transactions before the last one that the target has recorded. So every stream must send that one again.
/// If it does not, the slot was advanced or replaced, or the source has lost commits by a restore or a failover. The follower writes marks,
/// so that it has a newer transaction to record also while no table is written.
/// </remarks>
internal sealed class ChangeFollower(
    ChangeStream stream, MoveState state, DatabaseConnection source, DatabaseConnection target, TimeProvider time)
{
    private static readonly TimeSpan s_batchTime = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_idleTime = TimeSpan.FromSeconds(5);
    private static readonly NpgsqlLogSequenceNumber s_noEnd = new(ulong.MaxValue);
    private static readonly Task s_never = new TaskCompletionSource().Task;

    private readonly Dictionary<string, MovedTable> _tables =
        state.Tables.ToDictionary(static one => one.Source.Name, StringComparer.Ordinal);

    // The last transaction that was taken and is not recorded yet.
    private Change.Begin? _taken;
    private long _recordedAt = time.GetTimestamp();
    private ChangeBatch? _batch;
    private long _batchBeganAt;
    private Task? _waiting;

    // The time at which the source has committed the oldest transaction that the target may lack; 0 if there is none.
    private long _oldestAt;

    /// <summary>The number of changes that were taken.</summary>
    public long Changes { get; private set; }

    /// <summary>Describes how far the target is behind.</summary>
    public string Lag => string.Create(CultureInfo.InvariantCulture, $"{SecondsBehind:F1} s behind, {Changes:N0} changes");

    private double SecondsBehind => Volatile.Read(ref _oldestAt) is not 0 and var at ? time.GetElapsedTime(at).TotalSeconds : 0;

    /// <summary>Skips the transactions that the target has. Returns false if the stream may have a gap. Call it first.</summary>
    public async Task<bool> ResumeAsync(CancellationToken cancellation)
    {
        var mark = await SourceSlot.MarkAsync(source);
        while (state.Applied is { } applied && await PeekAsync(cancellation) is var next && next.Position < mark
            && (ulong)next.Position <= applied.Position)
        {
            await HasRowsAsync(cancellation);
            if (new AppliedTransaction((ulong)next.Position, next.Identity) == applied)
            {
                return true;
            }
        }

        // The next transaction, at the latest the mark, is recorded before any table is copied or compared.
        BeginBatch();
        return false;
    }

    /// <summary>Applies exactly the transactions that have committed before a position, or by default until now.</summary>
    public async Task FollowToAsync(NpgsqlLogSequenceNumber? end, CancellationToken cancellation)
    {
        var mark = await SourceSlot.MarkAsync(source);
        await FollowAsync(end ?? mark, s_never, cancellation);
    }

    /// <summary>Applies transactions during some other work, and returns its result.</summary>
    public async Task<T> FollowDuringAsync<T>(Func<CancellationToken, Task<T>> work, CancellationToken cancellation)
    {
        await using var working = new BackgroundWork<T>(work, cancellation);
        await FollowAsync(s_noEnd, working.Result, cancellation);
        return await working.Result;
    }

    /// <summary>Returns whether the source has further changes. It does not apply them, so the attempt must then end.</summary>
    public async Task<bool> FindChangesAsync(CancellationToken cancellation)
    {
        var mark = await SourceSlot.MarkAsync(source);
        while ((await PeekAsync(cancellation)).Position < mark)
        {
            if (await HasRowsAsync(cancellation))
            {
                return true;
            }
        }

        return false;
    }

    private async Task FollowAsync(NpgsqlLogSequenceNumber end, Task stop, CancellationToken cancellation)
    {
        while (true)
        {
            var next = stream.Changes.TryPeek(out var change) ? (Change.Begin)change : null;
            var isDone = next?.Position >= end || stop.IsCompleted;
            var isDue = _batch is null
                ? time.GetElapsedTime(_recordedAt) >= s_idleTime
                : isDone || _batch.IsFull || time.GetElapsedTime(_batchBeganAt) >= s_batchTime;
            if (isDue && _taken is { } taken)
            {
                await BeginBatch().CommitAsync(new((ulong)taken.Position, taken.Identity));
                stream.Confirm(taken.Position);
                (_batch, _taken, _recordedAt) = (null, null, time.GetTimestamp());
            }

            Volatile.Write(ref _oldestAt, _batch is null ? next?.CommittedAt ?? 0 : _oldestAt);
            if (isDone)
            {
                return;
            }

            if (next is null)
            {
                await WaitAsync(stop, cancellation);
            }
            else
            {
                await TakeTransactionAsync(next, cancellation);
            }
        }
    }

    private async Task TakeTransactionAsync(Change.Begin begin, CancellationToken cancellation)
    {
        while (await ReadAsync(cancellation) is not Change.Commit and var change)
        {
            if (change is Change.OfTable ofTable)
            {
                Changes++;
                await TakeAsync(ofTable, BeginBatch());
            }
        }

        _taken = begin;
    }

    // A skipped change has a batch too: the next attempt must not apply it to the rows of a later copy.
    private async ValueTask TakeAsync(Change.OfTable change, ChangeBatch batch)
    {
        var table = _tables[change.Table.Name];
        switch (change)
        {
            case var _ when table.Progress.Phase == TablePhase.Empty:
                break;
            case Change.Row row:
                await batch.AddAsync(table, row);
                break;
            case Change.Truncation:
                await batch.TruncateAsync(table);
                break;
            case Change.Unusable unusable:
                throw new TablesDifferException([table.Source], $"{table.Source.Name} {unusable.Reason}") { IsExplained = true };
        }
    }

    private ChangeBatch BeginBatch()
    {
        _batchBeganAt = _batch is null ? time.GetTimestamp() : _batchBeganAt;
        return _batch ??= new(source, target, state);
    }

    // Reads a transaction without applying it.
    private async Task<bool> HasRowsAsync(CancellationToken cancellation)
    {
        var hasRows = false;
        while (await ReadAsync(cancellation) is not Change.Commit and var change)
        {
            hasRows |= change is Change.OfTable;
        }

        return hasRows;
    }

    private async ValueTask<Change> ReadAsync(CancellationToken cancellation)
    {
        Change? change;
        while (!stream.Changes.TryRead(out change))
        {
            await stream.Changes.WaitToReadAsync(cancellation);
        }

        return change;
    }

    private async Task<Change.Begin> PeekAsync(CancellationToken cancellation)
    {
        Change? change;
        while (!stream.Changes.TryPeek(out change))
        {
            await stream.Changes.WaitToReadAsync(cancellation);
        }

        return (Change.Begin)change;
    }

    private async Task WaitAsync(Task stop, CancellationToken cancellation)
    {
        using var timer = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var timeout = Task.Delay(_batch is null ? s_idleTime : s_batchTime / 4, time, timer.Token);
        _waiting ??= stream.Changes.WaitToReadAsync(cancellation).AsTask();
        var ended = await Task.WhenAny(_waiting, stop, timeout);
        await timer.CancelAsync();
        cancellation.ThrowIfCancellationRequested();
        if (ended == _waiting)
        {
            _waiting = null;
            await ended;
        }
        else if (ended == timeout && _batch is null)
        {
            await SourceSlot.MarkAsync(source);
        }
    }
}
