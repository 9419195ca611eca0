namespace OrleansGeo.Tables;

/// <summary>
/// A lock that this program holds until it is disposed. A program can pause for longer than its lease, and continue before it sees
/// <see cref="Lost"/>. So protect writes with <see cref="TransactionSteps.RequireLock"/>, or give other systems the <see cref="Token"/>.
/// </summary>
public sealed class GeoLock : IAsyncDisposable
{
    private const int RenewalsPerLease = 3;

    // The holder gives up before others may take the lock, also if its clock is a little slow.
    private const double UsableLease = 0.9;

    private readonly CancellationTokenSource _lost = new();
    private readonly GeoDatabase _database;
    private readonly GeoTable<LockRow> _table;
    private readonly LockRow _row;
    private readonly Task _renewing;
    private int _isDisposed;

    internal GeoLock(GeoDatabase database, GeoTable<LockRow> table, LockRow row, HlcTimestamp version, long sentAt)
    {
        (_database, _table, _row, Token, Lost) = (database, table, row, (long)version.Value, _lost.Token);
        _renewing = Task.Run(() => KeepAsync(sentAt), CancellationToken.None);
    }

    /// <summary>The fencing token, which is greater than that of every earlier holder of this lock.</summary>
    public long Token { get; }

    /// <summary>Cancelled when the lock could not be renewed in time, or was released.</summary>
    public CancellationToken Lost { get; }

    private TimeProvider Time => _database.Client.Options.Time;

    /// <summary>Releases the lock. If the cluster does not answer, the lock is free after its lease.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 1)
        {
            return;
        }

        await _lost.CancelAsync();
        await _renewing;
        _lost.Dispose();
        try
        {
            await _database.TransactAsync(steps => Require(steps).Delete(_table, _row.Id), cancellation: CancellationToken.None);
        }
        catch (GeoException)
        {
            // Another program has the lock, or can take it after the lease.
        }
    }

    internal TransactionSteps Require(TransactionSteps steps) =>
        steps.Require(_table, _row.Id, static row => row.Holder, ScanOperator.Equal, _row.Holder);

    // A lease counts from the sending of its write, because others can see the write only later.
    private async Task KeepAsync(long sentAt)
    {
        try
        {
            while ((_row.Lease * UsableLease) - Time.GetElapsedTime(sentAt) is { Ticks: > 0 } left)
            {
                using var deadline = new CancellationTokenSource(left, Time);
                using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, Lost);
                if ((_row.Lease / RenewalsPerLease) - Time.GetElapsedTime(sentAt) is { Ticks: > 0 } pause)
                {
                    await Task.Delay(pause, Time, either.Token);
                }

                var now = Time.GetTimestamp();
                sentAt = await TryRenewAsync(either.Token).WaitAsync(either.Token) ? now : sentAt;
            }
        }
        catch (Exception failure) when (failure is OperationCanceledException or GeoException)
        {
            // The lease has ended, another program has the lock, or this one is releasing it.
        }
        finally
        {
            await _lost.CancelAsync();
        }
    }

    private async Task<bool> TryRenewAsync(CancellationToken cancellation)
    {
        try
        {
            await _database.TransactAsync(steps => Require(steps).Put(_table, _row), cancellation: cancellation);
            return true;
        }
        catch (GeoException failure) when (GeoException.IsTransient(failure))
        {
            await Task.Delay(_database.Client.Options.PauseMin, Time, cancellation);
            return false;
        }
    }
}
