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
    private readonly LockClaim _claim;
    private readonly Task _renewing;
    private int _isDisposed;

    internal GeoLock(LockClaim claim, HlcTimestamp version, long sentAt)
    {
        (_claim, Token, Lost) = (claim, (long)version.Value, _lost.Token);
        if (TimeLeft(sentAt) <= TimeSpan.Zero)
        {
            // The answer took so long that another program may have the lock already.
            CancelLost();
        }

        _renewing = claim.Client.RunDetached(() => KeepAsync(sentAt));
    }

    /// <summary>The fencing token, which is greater than that of every earlier holder of this lock.</summary>
    public long Token { get; }

    /// <summary>Cancelled when the lock could not be renewed in time, or was released.</summary>
    public CancellationToken Lost { get; }

    private TimeProvider Time => _claim.Client.Options.Time;

    /// <summary>Releases the lock. If the cluster does not answer, the release continues in the background.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 1)
        {
            return;
        }

        CancelLost();
        await _renewing;
        _lost.Dispose();
        await _claim.ReleaseAsync();
    }

    internal TransactionSteps Require(TransactionSteps steps) => _claim.Require(steps);

    // CancelAsync would leave the thread of a simulation.
    private void CancelLost() => _lost.Cancel();

    // A lease counts from the sending of its write, because others can see the write only later.
    private TimeSpan TimeLeft(long sentAt) => (_claim.Lease * UsableLease) - Time.GetElapsedTime(sentAt);

    private async Task KeepAsync(long sentAt)
    {
        try
        {
            while (TimeLeft(sentAt) is { Ticks: > 0 } left)
            {
                using var deadline = new CancellationTokenSource(left, Time);
                using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, Lost);
                if ((_claim.Lease / RenewalsPerLease) - Time.GetElapsedTime(sentAt) is { Ticks: > 0 } pause)
                {
                    await Task.Delay(pause, Time, either.Token);
                }

                var now = Time.GetTimestamp();
                if (await TryRenewAsync(either.Token).WaitAsync(either.Token))
                {
                    sentAt = now;
                }
            }
        }
        catch (Exception failure) when (failure is OperationCanceledException or GeoException)
        {
            // The lease has ended, another program has the lock, or this one is releasing it.
        }
        finally
        {
            CancelLost();
        }
    }

    private async Task<bool> TryRenewAsync(CancellationToken cancellation)
    {
        try
        {
            await _claim.RenewAsync(cancellation);
            return true;
        }
        catch (GeoException failure) when (GeoException.IsTransient(failure))
        {
            await Task.Delay(_claim.Client.Options.PauseMin, Time, cancellation);
            return false;
        }
    }
}
