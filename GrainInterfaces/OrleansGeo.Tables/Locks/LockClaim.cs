namespace OrleansGeo.Tables;

/// <summary>
/// The writes of one acquisition of a lock. A row without a holder blocks other programs for a lease. So if taking or releasing the lock
/// gets no answer, the release continues in the background for that long.
/// </summary>
internal sealed class LockClaim(GeoDatabase database, GeoTable<LockRow> table, LockRow row)
{
    public GeoClient Client => database.Client;

    public TimeSpan Lease => row.Lease;

    /// <summary>Returns the version of the new row; null if another program has taken or renewed the lock since the read.</summary>
    public async Task<HlcTimestamp?> TryTakeAsync(RowRead<LockRow> read, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var options = new WriteOptions
        {
            Condition = read.Found ? Precondition.VersionIs(read.Version) : Precondition.Absent,
            RequestId = Client.Requests.NewRequestId(),
        };
        try
        {
            var write = table.PutAsync(row, options, cancellation);
            if (!await GeoConditionException.TryAsync(write))
            {
                return null;
            }

            return (await write).Version;
        }
        catch (Exception failure) when (failure is GeoOutcomeUnknownException or OperationCanceledException)
        {
            // After the repeat with the same id, the first write cannot arrive behind the release.
            RepeatInBackground(async () =>
            {
                await table.PutAsync(row, options, CancellationToken.None);
                await DeleteAsync();
            });
            throw;
        }
    }

    public Task RenewAsync(CancellationToken cancellation) =>
        new GeoDatabase(Client.For(UrgentWork.LockRenewal), database.Name, database.Session)
            .TransactAsync(steps => Require(steps).Put(table, row), cancellation: cancellation);

    public async Task ReleaseAsync()
    {
        if (!await IsSettledAsync(DeleteAsync))
        {
            RepeatInBackground(DeleteAsync);
        }
    }

    public TransactionSteps Require(TransactionSteps steps) =>
        steps.Require(table, row.Id, static stored => stored.Holder, ScanOperator.Equal, row.Holder);

    private static async Task<bool> IsSettledAsync(Func<Task> write)
    {
        try
        {
            await write();
            return true;
        }
        catch (GeoException failure)
        {
            // After any other error, another program has the lock, or a repeat would fail too.
            return !GeoException.IsTransient(failure);
        }
    }

    private Task DeleteAsync() =>
        database.TransactAsync(steps => Require(steps).Delete(table, row.Id), cancellation: CancellationToken.None);

    private void RepeatInBackground(Func<Task> write) => _ = Client.RunDetached(async () =>
    {
        var began = Client.Options.Time.GetTimestamp();
        for (var attempts = 1; !await IsSettledAsync(write) && Client.Options.Time.GetElapsedTime(began) < row.Lease; attempts++)
        {
            await Client.Requests.Policy.PauseAsync(attempts, CancellationToken.None);
        }
    });
}
