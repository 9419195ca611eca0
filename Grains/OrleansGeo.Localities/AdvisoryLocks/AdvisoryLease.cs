namespace OrleansGeo.Localities;

/// <summary>
/// The right of this node to have advisory locks in one database. It is a row that the node writes again and again. The node relies on it
/// for <see cref="Duration"/> after it has sent a write. Another node removes it, and then its locks, after it has watched one version for
/// <see cref="RevokedAfter"/>. Each measures on its own monotonic clock.
/// </summary>
internal sealed class AdvisoryLease(GatewayServices core, long table)
{
    /// <summary>Test builds only: a node relies on its lease also if it cannot renew it.</summary>
    public const string BugNeverExpires = "advisory.lease-never-expires";

    private long _sentAt;
    private bool _hasEnded;

    public static TimeSpan Interval { get; } = TimeSpan.FromSeconds(2);

    public static TimeSpan Duration { get; } = TimeSpan.FromSeconds(10);

    public static TimeSpan RevokedAfter { get; } = TimeSpan.FromSeconds(12);

    public long Id { get; } = (long)core.Host.Prng.NextUInt64();

    /// <summary>The id of the <see cref="AdvisoryTable"/>.</summary>
    public long Table => table;

    /// <summary>True while no lock with this lease can have been taken away. It never becomes true again.</summary>
    public bool IsValid => !_hasEnded && (Remaining > TimeSpan.Zero || PlantedBug.Is(BugNeverExpires))
        && core.View.TableOf(table) is not null && !core.View.Dropped.ContainsKey(table);

    /// <summary>When a session last asked for a lock.</summary>
    public long UsedAt { get; set; }

    private TimeSpan Remaining => Duration - core.Host.Time.GetElapsedTime(_sentAt);

    /// <summary>Writes the row. After an error, the lease must not be used.</summary>
    public async Task<GeoError?> BeginAsync(RequestState scope)
    {
        UsedAt = _sentAt = core.Host.Time.GetTimestamp();
        var end = await WriteAsync(scope, Precondition.None);
        return end.Outcome is RangeOutcome.Written ? null : end.Error ?? CatalogReader.Unexpected(end.Outcome);
    }

    /// <summary>Waits for an interval, and tries to extend the lease.</summary>
    public async Task RenewAsync()
    {
        await Task.Delay(WithinLease(Interval), core.Host.Time);
        if (!IsValid)
        {
            return;
        }

        var sentAt = core.Host.Time.GetTimestamp();
        var end = await WriteAsync(core.Host.NewRequest(WithinLease(Interval * 2)), Precondition.None with { IfExists = true });
        _hasEnded |= end.Outcome is RangeOutcome.Refused && !PlantedBug.Is(BugNeverExpires);
        _sentAt = end.Outcome is RangeOutcome.Written && IsValid ? sentAt : _sentAt;
    }

    /// <summary>Gives the lease up. Its row is removed later.</summary>
    public void End() => _hasEnded = true;

    // The sessions must learn at once that the lease has expired.
    private TimeSpan WithinLease(TimeSpan time) =>
        Remaining is var left && left > TimeSpan.Zero && left < time ? left + TimeSpan.FromMilliseconds(1) : time;

    private Task<CallEnd> WriteAsync(RequestState scope, Precondition condition) =>
        RowWrites.WriteUnnamedAsync(core, scope, new(WriteKind.Put, AdvisoryKeys.Lease(table, Id), new byte[1], condition));
}
