namespace OrleansGeo.GrainInterfaces;

/// <summary>
/// Recognises votes that a membership table must not write. Orleans retries a vote until the table can be reached again. So a silo that
/// was cut off would evict healthy silos, only because it could not reach them at that time. After an outage of the table, a vote
/// therefore counts only if the suspected silo does not react to a connection.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="isOutage">Returns true for an exception of a table that cannot be reached.</param>
internal sealed class OutdatedVotes(TimeProvider time, Func<Exception, bool> isOutage)
{
    // Orleans keeps up to 100 votes. After an outage it waits up to a minute, and then 1 to 2 s before each of them.
    private static readonly TimeSpan s_recent = TimeSpan.FromMinutes(6);

    // A call that takes longer has waited for the network to return. It succeeds then if the outage was shorter than its timeout.
    private static readonly TimeSpan s_slow = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private bool _isLost;
    private long? _regained;

    private bool WasLostRecently
    {
        get
        {
            lock (_lock)
            {
                return _isLost || (_regained is { } regained && time.GetElapsedTime(regained) < s_recent);
            }
        }
    }

    /// <summary>Awaits a call that has just begun, and records whether it reached the table without delay.</summary>
    public async Task<T> NoteAsync<T>(Task<T> call)
    {
        var began = time.GetTimestamp();
        try
        {
            var result = await call;
            if (time.GetElapsedTime(began) > s_slow)
            {
                Note(isLost: true);
            }

            Note(isLost: false);
            return result;
        }
        catch (Exception failure) when (isOutage(failure))
        {
            Note(isLost: true);
            throw;
        }
    }

    /// <summary>Returns true if a change of an entry adds an outdated vote.</summary>
    /// <param name="stored">The entry in the table, which was just read through <see cref="NoteAsync"/>; null if there is none.</param>
    /// <param name="changed">The entry to write.</param>
    public async Task<bool> IsAddedAsync(MembershipEntry? stored, MembershipEntry changed) =>
        WasLostRecently && HasNewVote(stored, changed) && await SiloPort.ReactsAsync(changed.SiloAddress.Endpoint);

    // When a silo starts, it also votes against its own earlier instances, which have the same address.
    private static bool HasNewVote(MembershipEntry? stored, MembershipEntry changed) =>
        (changed.SuspectTimes ?? []).Except(stored?.SuspectTimes ?? [])
            .Any(vote => !vote.Item1.Endpoint.Equals(changed.SiloAddress.Endpoint));

    private void Note(bool isLost)
    {
        lock (_lock)
        {
            if (_isLost && !isLost)
            {
                _regained = time.GetTimestamp();
            }

            _isLost = isLost;
        }
    }
}
