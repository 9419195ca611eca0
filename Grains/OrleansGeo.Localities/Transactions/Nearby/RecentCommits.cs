namespace OrleansGeo.Localities;

/// <summary>
/// Keeps the writes of the optimistic transactions of this node until the replicas nearby serve their timestamps. So a client can repeat
/// its transactions on the same rows at once. See docs/adr/0050.
/// </summary>
internal sealed class RecentCommits(GatewayServices core)
{
    /// <summary>Test builds only: a transaction does not see the last commit of its session.</summary>
    public const string BugForgets = "optimistic.forgets-commits";

    /// <summary>Test builds only: rows are kept outside of their super region.</summary>
    public const string BugKeepsAnywhere = "optimistic.keeps-anywhere";

    /// <summary>Test builds only: a commit is kept although it has read parents above its timestamp.</summary>
    public const string BugKeepsWithNewerParents = "optimistic.keeps-with-newer-parents";

    private const int KeysOfCommitMax = 1_000;
    private const long BytesMax = 16L << 20;

    // Forgotten writes stay in memory until all transactions have ended that began while they were kept.
    private const long HeldBytesMax = 64L << 20;

    private readonly HashSet<HlcTimestamp> _commits = [];
    private readonly SortedSet<long> _open = [];
    private ImmutableSortedSet<KeptWrite> _writes = KeptWrites.Empty;
    private HlcTimestamp _forgottenUpTo;
    private long _lastNumber;
    private long _bytes;
    private long _heldBytes;

    // A leader closes timestamps some time behind its clock, and the news must travel.
    private long LagMs => core.Host.ClosedTargetMs * 3 / 2;

    private long AgeMsMax => 4 * LagMs;

    /// <summary>Chooses the timestamp of a new transaction, and the commits that it sees on top until <see cref="End"/>.</summary>
    /// <param name="seenAt">The lowest timestamp that its session allows.</param>
    /// <param name="committedAt">The newest optimistic commit that its session has made or seen, which it must see.</param>
    /// <param name="isReadOnly">It gets no commits on top, so that its own commit has nothing to check.</param>
    public (HlcTimestamp At, KeptWrites Kept) Begin(HlcTimestamp seenAt, HlcTimestamp committedAt, bool isReadOnly)
    {
        // Clocks jump ahead after elections and writes of global tables, and then stand still. Closed timestamps do the same, but later.
        var closed = HlcTimestamp.Earlier(core.Host.ClockAgo(LagMs), core.Host.Clock.AddMillis(-LagMs));
        var at = new[] { closed, core.Host.ClockAgo(AgeMsMax), seenAt, _forgottenUpTo }.Max();
        if (PlantedBug.Is(BugForgets))
        {
            return (at, KeptWrites.None);
        }

        at = isReadOnly || !_commits.Contains(committedAt) ? HlcTimestamp.Later(at, committedAt) : at;
        if (isReadOnly)
        {
            return (at, KeptWrites.None);
        }

        _open.Add(++_lastNumber);
        return (at, new(_writes, at) { Number = _lastNumber });
    }

    /// <summary>Notes that a transaction needs its kept writes no longer.</summary>
    public void End(KeptWrites kept) => _open.Remove(kept.Number);

    /// <summary>Keeps the writes of a transaction that has committed. Returns false if they must not or cannot be kept.</summary>
    public bool TryKeep(TransactionState transaction, HlcTimestamp at)
    {
        // The leaseholders show the newest parents, whatever the timestamp of the transaction is.
        if (transaction.Nearby!.HasEnded && !PlantedBug.Is(BugKeepsWithNewerParents))
        {
            return false;
        }

        var buffer = transaction.Writes;
        if (buffer.Count > KeysOfCommitMax || _bytes + buffer.HeapBytes > BytesMax || _heldBytes > HeldBytesMax
            || !buffer.All(write => MayBeHere(write.Value.Table, write.Key)) || !core.Host.TryObserve(at) || !_commits.Add(at))
        {
            return false;
        }

        KeptWrite[] writes =
        [
            .. transaction.Plan().Writes.Select(write => new KeptWrite(
                write.Key, at, transaction.ReadAt!.Value, buffer.Find(write.Key)!.Value is null ? null : write.Value.ToArray())),
        ];
        (_writes, _bytes) = (_writes.Union(writes), _bytes + buffer.HeapBytes);
        _ = ForgetLaterAsync(at, writes, buffer.HeapBytes);
        return true;
    }

    private bool MayBeHere(TableDescriptor table, Key key)
    {
        if (core.View.Databases.GetValueOrDefault(table.Database)?.Spec is not { } database)
        {
            return false;
        }

        var regions = Domicile.RegionsOf(database, table.HomeOf(key) ?? table.HomeRegion);
        return regions.IsEmpty || regions.Contains(core.Host.Self.Region) || PlantedBug.Is(BugKeepsAnywhere);
    }

    private async Task ForgetLaterAsync(HlcTimestamp at, KeptWrite[] writes, long bytes)
    {
        var (age, firstHolder) = (TimeSpan.FromMilliseconds(AgeMsMax), _lastNumber + 1);
        await Task.Delay(age, core.Host.Time);
        _commits.Remove(at);
        (_writes, _bytes, _forgottenUpTo) = (_writes.Except(writes), _bytes - bytes, HlcTimestamp.Later(_forgottenUpTo, at));

        _heldBytes += bytes;
        for (var lastHolder = _lastNumber; lastHolder >= firstHolder && _open.GetViewBetween(firstHolder, lastHolder).Min > 0;)
        {
            await Task.Delay(age, core.Host.Time);
        }

        _heldBytes -= bytes;
    }
}
