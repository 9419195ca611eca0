namespace OrleansGeo.Localities;

/// <summary>
/// Lets the search for a new key or unique value in other regions count until a timestamp in the near future, so that a commit before then
/// need not ask them again. A claim is an ordinary refresh to that timestamp. So it outlasts the leaseholder as every read does, and a
/// write of the key gets a later timestamp. See docs/adr/0098.
/// </summary>
internal sealed class KeyClaims(GatewayServices core, OpenReads reads, TransactionState transaction)
{
    /// <summary>Test builds only: a claim counts for ever.</summary>
    public const string BugNeverEnds = "claims.never-ends";

    /// <summary>Test builds only: a key counts as claimed although its range has recorded no read in the future.</summary>
    public const string BugOnlyReads = "claims.only-reads";

    /// <summary>For more keys, one more round trip hardly matters.</summary>
    public const int KeysMax = 256;

    // A leaseholder may serve reads about so far ahead without waiting for a heartbeat.
    private const int AheadMs = 1_000;

    /// <summary>Returns the keys that a refresh to a timestamp has to check.</summary>
    public static ImmutableArray<Key> Unclaimed(TransactionState transaction, ImmutableArray<Key> keys, HlcTimestamp to) =>
        !transaction.Reads.HasClaims ? keys : keys.RemoveAll(key =>
            transaction.Reads.Rows.GetValueOrDefault(key)?.ClaimedUntil is { } until && (to <= until || PlantedBug.Is(BugNeverEnds)));

    /// <summary>Returns the end of the claim; null if there is none. It may run while the transaction reads the keys.</summary>
    public async Task<HlcTimestamp?> TryAsync(RequestState scope, Key[] keys)
    {
        // A clock that is further ahead, as after an election, stays in its millisecond until the real time has reached it.
        var clock = core.Host.Clock;
        var until = HlcTimestamp.Later(HlcTimestamp.Earlier(core.Host.WallTime, clock).AddMillis(AheadMs), clock.AddMillis(1));
        var (from, part) = (transaction.ReadAt ?? core.TimeToRead(keys), scope.Fork(TimeSpan.FromMilliseconds(AheadMs)));
        var refreshed = await part.FinishAsync(reads.Ranges.RefreshAsync(
            part, new([.. keys], [], null), from, PlantedBug.Is(BugOnlyReads) ? core.Host.Clock : until, isNewest: true));
        scope.Cost.AddHops(part.Cost.Path);
        return refreshed is { Holds: true, Error: null } ? until : null;
    }
}
