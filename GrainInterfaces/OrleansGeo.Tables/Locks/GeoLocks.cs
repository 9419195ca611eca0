namespace OrleansGeo.Tables;

/// <summary>The row of a lock that is held.</summary>
/// <param name="Id">The name of the lock.</param>
/// <param name="Holder">A random id of the acquisition.</param>
/// <param name="Lease">How long others must see the row unchanged before they may take the lock.</param>
internal sealed record LockRow(string Id, Guid Holder, TimeSpan Lease);

/// <summary>
/// Locks by name, for programs in any region. A holder renews its lock in the background. Another program takes the lock only after it has
/// watched it for a whole lease without a renewal, so no two clocks are compared. Locks are neither fair nor reentrant.
/// </summary>
public sealed class GeoLocks
{
    private const int PollsPerLease = 30;

    private static readonly TimeSpan s_leaseMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_leaseMax = TimeSpan.FromHours(1);

    private readonly GeoDatabase _database;
    private readonly string _table;

    /// <summary>Uses a table of the database, which is created at the first use.</summary>
    public GeoLocks(GeoDatabase database, string table = "locks") => (_database, _table) = (database, table);

    /// <summary>How long a lock outlives a holder that has crashed: one second to one hour; 15 seconds by default.</summary>
    public TimeSpan Lease
    {
        get;
        init
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(value, s_leaseMin);
            ArgumentOutOfRangeException.ThrowIfGreaterThan(value, s_leaseMax);
            field = value;
        }
    } = TimeSpan.FromSeconds(15);

    private TimeProvider Time => _database.Client.Options.Time;

    /// <summary>Waits until the lock is free, and takes it. Dispose the result to release it.</summary>
    /// <exception cref="GeoException">The cluster did not answer. If the lock was taken, it is released in the background.</exception>
    public async Task<GeoLock> AcquireAsync(string name, CancellationToken cancellation = default) =>
        (await AcquireAsync(name, waits: true, cancellation))!;

    /// <summary>Takes the lock, unless a live program holds it. Then it returns null, after up to a third of a lease.</summary>
    /// <exception cref="GeoException">The cluster did not answer. If the lock was taken, it is released in the background.</exception>
    public Task<GeoLock?> TryAcquireAsync(string name, CancellationToken cancellation = default) =>
        AcquireAsync(name, waits: false, cancellation);

    private async Task<GeoLock?> AcquireAsync(string name, bool waits, CancellationToken cancellation)
    {
        try
        {
            return await AcquireAsync(await OpenAsync(cancellation), name, waits, cancellation);
        }
        catch (GeoRequestException dropped) when (dropped.Error.Code == "table-not-found")
        {
            _database.Client.LockTables.TryRemove((_database.Name, _table), out _);
            return await AcquireAsync(await OpenAsync(cancellation), name, waits, cancellation);
        }
    }

    private async Task<GeoTable<LockRow>> OpenAsync(CancellationToken cancellation)
    {
        var shared = _database.Client.LockTables.GetOrAdd(
            (_database.Name, _table),
            static (key, client) => new(client, () => client.Database(key.Database).EnsureTableAsync<LockRow>(key.Table)),
            _database.Client);
        return (await shared.OpenAsync(cancellation)).InSession(_database.Session);
    }

    private async Task<GeoLock?> AcquireAsync(GeoTable<LockRow> table, string name, bool waits, CancellationToken cancellation)
    {
        var claim = new LockClaim(_database, table, new(name, Guid.NewGuid(), Lease));
        (HlcTimestamp Version, long Since)? watched = null;
        while (true)
        {
            var read = await table.GetAsync(name, ReadBound.Strong, cancellation);
            if (read.Found && read.Version != watched?.Version)
            {
                if (watched is not null && !waits)
                {
                    return null;
                }

                watched = (read.Version, Time.GetTimestamp());
            }

            if (read.Found && Time.GetElapsedTime(watched!.Value.Since) < read.Value.Lease)
            {
                await Task.Delay(read.Value.Lease / PollsPerLease, Time, cancellation);
                continue;
            }

            var sentAt = Time.GetTimestamp();
            if (await claim.TryTakeAsync(read, cancellation) is { } version)
            {
                return new(claim, version, sentAt);
            }
        }
    }
}
