namespace OrleansGeo.Localities;

/// <summary>The fixed timestamp of a stale read.</summary>
/// <param name="At">The timestamp.</param>
/// <param name="LocalOnly">No node outside this region may be asked.</param>
/// <param name="Consistency">The requested consistency, as in the request header.</param>
/// <param name="PromiseAgeMicros">
/// The elapsed time since the leaders confirmed the closed timestamps on which the read depends; zero when it depends on none.
/// </param>
/// <param name="AtLeaseholder">The timestamp is too new for any replica but the leaseholder.</param>
/// <param name="PinnedAtMs">
/// This node's wall clock when the timestamp was chosen. Staleness is measured from then, however long the answers take.
/// </param>
internal readonly record struct FixedReadTimestamp(
    HlcTimestamp At, bool LocalOnly, string Consistency, long PromiseAgeMicros, long PinnedAtMs, bool AtLeaseholder = false);

/// <summary>
/// Reads at a fixed timestamp. <i>Exact</i> and <i>at</i> name it. <i>Bounded</i> takes the newest timestamp that every range of the read
/// can serve in this region: the minimum over all of them, so that the rows of several ranges are from one moment. If that is too old, the
/// leaseholders are asked for the current state. A session can raise the timestamp, never lower it.
/// <para>
/// Local means this region: the node's own replica if it has one, else another one in the region, without a wide-area hop. A replica that
/// has resolved a timestamp can serve reads at or below it permanently. So these reads need no lease, and work in a region that is cut off.
/// If replicas elsewhere may be asked too, a timestamp that every replica must have resolved by now is read from the nearest one anywhere.
/// So such reads need no leaseholder either.
/// </para>
/// <para>
/// This node's own clock defines the current time, as the documentation for users says. In addition, the time since the leaders confirmed
/// their closed timestamps is measured as elapsed time. So a clock that was set back cannot make an old answer look fresh.
/// </para>
/// </summary>
internal sealed class FixedTimestampReads(GatewayServices core)
{
    /// <summary>Test builds only: a read of the past trusts this node's record of the table, however old the record is.</summary>
    public const string BugTrustsOldRecord = "locality.reads-past-with-old-record";

    /// <summary>Test builds only: rows that a draft has committed are read with the earlier definition of their table.</summary>
    public const string BugIgnoresAnnouncement = "drafts.stale-read-ignores-announcement";

    /// <summary>True if no node outside this region may be asked.</summary>
    public static bool IsLocalOnly(ReadBound bound) =>
        bound is ReadBound.Bounded { LocalOnly: true } or ReadBound.Exact { LocalOnly: true } or ReadBound.At { LocalOnly: true };

    /// <summary>
    /// Makes the ranges check the schema version of a read, unless this node knows every change of the table up to its timestamp. A
    /// change that it has missed may have moved rows to partitions that it does not read.
    /// </summary>
    public void RequireSchemaAt(RequestState scope, TableDescriptor table, HlcTimestamp at)
    {
        var isKnown = core.Host.LocalReplica(SystemKeys.RangeId)?.Resolved >= at
            && core.View.TableOf(table.Id) is { } record && record.Info.SchemaVersion == table.SchemaVersion
            && (record.Info.Hold?.Next is null || PlantedBug.Is(BugIgnoresAnnouncement));
        if (!isKnown && !PlantedBug.Is(BugTrustsOldRecord))
        {
            (scope.Schema.Tables ??= new()).Add(table);
            scope.Schema.IsReliedOn = true;
        }
    }

    /// <summary>Returns the timestamp of a bound that names it.</summary>
    public (FixedReadTimestamp Pin, GeoError? Error) Named(ReadBound bound, RequestState scope)
    {
        var now = core.Host.Clock;
        switch (bound)
        {
            case ReadBound.Exact { StalenessMs: >= 0 and <= StalenessMsMax } exact:
                var then = core.Host.ClockAgo(exact.StalenessMs);
                var ageMicros = then < scope.Whole.Session ? 0 : exact.StalenessMs * 1000;
                var at = HlcTimestamp.Later(then, scope.Whole.Session);
                var text = ConsistencyText($"exact;ms={exact.StalenessMs}", exact.LocalOnly);
                return (new(at, exact.LocalOnly, text, ageMicros, now.WallMillis), null);
            case ReadBound.At fixedTime when fixedTime.Timestamp > now:
                return (default, FutureTimestamps.OfRead(core.Host, fixedTime.Timestamp, "Geo-Consistency"));
            case ReadBound.At fixedTime when fixedTime.Timestamp < scope.Whole.Session:
                return (default, new(
                    GeoErrorKind.Invalid, "timestamp-before-session",
                        $"{fixedTime.Timestamp} is older than {scope.Whole.Session}, which the session has already seen",
                    "Geo-Consistency"));
            case ReadBound.At fixedTime:
                var consistency = ConsistencyText($"at;ts={fixedTime.Timestamp}", fixedTime.LocalOnly);
                return (new(fixedTime.Timestamp, fixedTime.LocalOnly, consistency, 0, now.WallMillis), null);
            default:
                return (default, BadStaleness);
        }
    }

    /// <summary>Chooses the timestamp of a bounded read over some ranges.</summary>
    public async Task<(FixedReadTimestamp Pin, GeoError? Error)> BoundedAsync(
        ReadBound.Bounded bound, IReadOnlyList<RangeDescriptor> ranges, RequestState scope)
    {
        if (bound.MaxStalenessMs is < 0 or > StalenessMsMax)
        {
            return (default, BadStaleness);
        }

        var consistency = ConsistencyText($"bounded;max-ms={bound.MaxStalenessMs}", bound.LocalOnly);
        var newest = HlcTimestamp.Max;
        var ageMicros = 0L;
        var count = PlantedBug.Is("gateway.bounded-ignores-one-range") && ranges.Count > 1 ? ranges.Count - 1 : ranges.Count;
        for (var i = 0; i < count; i++)
        {
            var (resolved, age) = await LocalFreshnessAsync(ranges[i], bound, scope);
            newest = HlcTimestamp.Earlier(newest, HlcTimestamp.Earlier(resolved, LockedTableReads.NewestWithoutWait(core, ranges[i])));
            ageMicros = Math.Max(ageMicros, age);
        }

        var now = core.Host.Clock;
        if (newest > HlcTimestamp.Zero && IsFresh(newest, ageMicros, bound.MaxStalenessMs) && newest >= scope.Whole.Session)
        {
            return (new(HlcTimestamp.Earlier(newest, now), bound.LocalOnly, consistency, ageMicros, now.WallMillis), null);
        }

        return bound.LocalOnly
            ? (default, NotServedHere(scope, newest))
            : (new(HlcTimestamp.Later(now, scope.Whole.Session), false, consistency, 0, now.WallMillis, AtLeaseholder: true), null);
    }

    private static GeoError BadStaleness { get; } = new(
        GeoErrorKind.Invalid, "bad-staleness", $"the staleness must be between 0 and {StalenessMsMax} milliseconds", "Geo-Consistency");

    /// <summary>Returns the error of a local-only read that cannot be served in this region.</summary>
    public GeoError TooFresh(HlcTimestamp newest) => new(
        GeoErrorKind.TooFresh,
        "too-fresh",
        newest == HlcTimestamp.Zero
            ? $"no replica in {core.Host.Self.Region} can serve a read now"
            : $"the newest timestamp that can be served in {core.Host.Self.Region} is {newest}",
        RetryAfterMs: 200,
        Facts: ImmutableSortedDictionary<string, string>.Empty
            .Add("newest", newest.ToString())
            .Add("region", core.Host.Self.Region));

    /// <summary>Returns how old the rows of a read may be, in milliseconds.</summary>
    public double StalenessMs(FixedReadTimestamp pin) =>
        Math.Max(Math.Max(0, pin.PinnedAtMs - pin.At.WallMillis), pin.PromiseAgeMicros / 1000.0);

    /// <summary>
    /// Reads from a range at a fixed timestamp. Asks this node's replica first, then others in this region. Unless the read is local-only,
    /// it then asks other replicas that must have resolved the timestamp, and the leaseholder.
    /// </summary>
    public Task<CallEnd> AskAsync(RequestState scope, Key route, bool before, FixedReadTimestamp pin, RangeOperation operation) =>
        TemporaryTables.HasKey(route) ? core.Temporary.AskAsync(scope, route, before, operation)
        : LockedTableReads.FindLocked(core, scope, route, before) is { } locked
            ? new LockedTableReads(core, locked, pin).ReadAsync(scope, part => AskReplicasAsync(part, route, before, pin, operation))
            : AskReplicasAsync(scope, route, before, pin, operation);

    private async Task<CallEnd> AskReplicasAsync(
        RequestState scope, Key route, bool before, FixedReadTimestamp pin, RangeOperation operation)
    {
        if (core.Router.Find(core.View, route, before) is { } range)
        {
            var newest = HlcTimestamp.Zero;
            if (PlantedBug.Is("gateway.bounded-ignores-one-range") && core.Host.LocalReplica(range.Id) is { } behind
                && behind.Resolved < pin.At)
            {
                (pin, operation) = (pin with { At = behind.Resolved }, AtMoment(operation, behind.Resolved));
            }

            var nearby = Nearby(range, pin);
            foreach (var node in nearby)
            {
                var result = await CallNearbyAsync(node, node == nearby[^1], range, LocalOnly(operation), scope);
                switch (result.Outcome)
                {
                    case RangeOutcome.Found or RangeOutcome.Scanned or RangeOutcome.TooOld or RangeOutcome.TooHeavy:
                        scope.Cost.AddHops(result.Path);
                        scope.AddRowsRead(range.Id, result.Outcome);
                        scope.Cost.SetServer(result.ServedBy, core.Host.LeaderHint(range.Id));
                        return scope.Whole.Answers.Charge(new(result.Outcome, null), scope.Options);
                    case RangeOutcome.TooFresh fresh:
                        newest = HlcTimestamp.Later(newest, fresh.Newest);
                        break;
                    case RangeOutcome.Moved moved
                        when core.Router.Learn(core.View, moved) || IsRoutedElsewhere(range, route, before, operation):
                        return new(moved, null);
                    default:
                        break;
                }
            }

            if (pin.LocalOnly)
            {
                var own = core.Host.LocalReplica(range.Id)?.Resolved ?? HlcTimestamp.Zero;
                return new(null, NotServedHere(scope, HlcTimestamp.Later(newest, own)));
            }
        }
        else if (pin.LocalOnly)
        {
            return new(null, TooFresh(HlcTimestamp.Zero));
        }

        if (before)
        {
            return await core.AskBeforeAsync(scope, route, operation);
        }

        return await core.AskAsync(scope, route, operation);
    }

    /// <summary>
    /// Reads one page of an ascending scan, like <see cref="AskAsync"/>, and asks again if the range has moved. A scan without a timestamp
    /// goes to the leaseholder.
    /// </summary>
    /// <param name="scope">The request.</param>
    /// <param name="scan">The scan.</param>
    /// <param name="askFirst">Asks the replicas that the caller prefers, in each attempt. Returns null if none has answered.</param>
    public async Task<CallEnd> ScanAsync(RequestState scope, RangeOperation.Scan scan, Func<Task<CallEnd?>>? askFirst = null)
    {
        CallEnd end;
        do
        {
            if (scan.At is not { } at)
            {
                end = await core.AskAsync(scope, scan.Span.Start, scan);
            }
            else if (askFirst is not null && await askFirst() is { } first)
            {
                end = first;
            }
            else
            {
                end = await AskAsync(scope, scan.Span.Start, before: false, new(at, false, string.Empty, 0, at.WallMillis), scan);
            }
        }
        while (end.Outcome is RangeOutcome.Moved && !scope.IsOver);
        return end;
    }

    /// <summary>
    /// Returns the node that will probably serve a read, as far as this is known without asking; none for the leaseholder.
    /// </summary>
    public NodeId LikelyServer(RangeDescriptor range, FixedReadTimestamp pin)
    {
        var nearby = Nearby(range, pin);
        var isClosed = core.Host.Clock.WallMillis - pin.At.WallMillis >= core.Host.ClosedTargetMs;
        return nearby.Count > 0 && (isClosed || nearby[0] == core.Host.Self.Id) ? nearby[0] : NodeId.None;
    }

    /// <summary>The highest staleness that a read may name.</summary>
    public const long StalenessMsMax = 100L * 365 * 24 * 3600 * 1000;
    private const int LocalTimeoutMs = 500;
    private const int LocalRetryTimeoutMs = 50;
    private readonly Dictionary<NodeId, long> _silentSince = [];
    private readonly long _startedAt = core.Host.Time.GetTimestamp();

    // A replica in this region that has just failed still counts as live. While there is another one to ask, it gets only a short timeout,
    // and from then on it is asked last. So a read from local replicas never waits until the failure is detected.
    private async Task<CallResult> CallNearbyAsync(
        NodeId node, bool isLast, RangeDescriptor range, RangeOperation operation, RequestState scope)
    {
        var timeoutMs = isLast || operation is RangeOperation.Scan { Fragment.Reduces: true }
            ? LocalTimeoutMs
            : LocalRetryTimeoutMs + ((core.Host.RttMicros(node) ?? 0) * 4 / 1000.0);
        var timeout = TimeSpan.FromMilliseconds(Math.Min(timeoutMs, Math.Max(1, scope.Remaining.TotalMilliseconds)));
        using var timer = scope.Whole.TimeCall(operation, range.Id, node);
        var result = await scope.CallAsync(node, range, operation, timeout, isStale: true);
        if (result.Outcome is null)
        {
            _silentSince[node] = core.Host.Time.GetTimestamp();
        }
        else
        {
            _silentSince.Remove(node);
        }

        return result;
    }

    // The replicas of this region may have the timestamp, although the request had no time left for their answers.
    private GeoError NotServedHere(RequestState scope, HlcTimestamp newest) =>
        scope.IsOver
            ? GatewayServices.Deadline($"the deadline passed before a replica in {core.Host.Self.Region} answered")
            : TooFresh(newest);

    private bool WasSilent(NodeId node) =>
        _silentSince.TryGetValue(node, out var since) && core.Host.Time.GetElapsedTime(since) < 2 * core.Host.SupportDuration;

    // Another request may have taught the router a split, after this one had chosen its range or grouped its keys.
    private bool IsRoutedElsewhere(RangeDescriptor asked, Key route, bool before, RangeOperation operation)
    {
        return IsOther(core.Router.Find(core.View, route, before))
            || (operation is RangeOperation.Get get && get.Keys.Any(key => IsOther(core.Router.Find(core.View, key))));

        bool IsOther(RangeDescriptor? range) => range is not null && range.Id != asked.Id;
    }

    // Replicas to ask before the leaseholder: only this node's own if it has resolved the timestamp, otherwise the others in this region,
    // unless the leaseholder is here too, which would answer anyway. If every replica must have resolved the timestamp, all of them.
    private List<NodeId> Nearby(RangeDescriptor range, FixedReadTimestamp pin)
    {
        var nodes = new List<NodeId>();
        if (core.Host.LocalReplica(range.Id) is { } own && own.Resolved >= pin.At)
        {
            nodes.Add(core.Host.Self.Id);
        }
        else if (pin.LocalOnly)
        {
            AddReplicas(range, nodes, anywhere: false);
        }
        else if (!pin.AtLeaseholder && (IsLongPast(pin) || !IsHere(LivingLeader(range))))
        {
            AddReplicas(range, nodes, anywhere: IsLongPast(pin));
        }

        return nodes;
    }

    // Closed timestamps are behind the current time by a target duration, and are sent repeatedly. So without failures, a timestamp that is
    // twice as old is resolved on every replica.
    private bool IsLongPast(FixedReadTimestamp pin) => core.Host.Clock.WallMillis - pin.At.WallMillis >= 2 * core.Host.ClosedTargetMs;

    // None when the leader is not known, is not live, or did not answer recently.
    private NodeId LivingLeader(RangeDescriptor range) =>
        core.Router.TryGetLeaseholder(range.Id, out var leader) && core.Host.IsLive(leader) && !WasSilent(leader) ? leader : NodeId.None;

    private void AddReplicas(RangeDescriptor range, List<NodeId> nodes, bool anywhere)
    {
        foreach (var member in range.Configuration.Members())
        {
            if (member != core.Host.Self.Id && (anywhere || IsHere(member)) && core.Host.IsLive(member)
                && !range.Configuration.IsWitness(member))
            {
                nodes.Add(member);
            }
        }

        nodes.Sort((a, b) =>
        {
            var order = (WasSilent(a), core.Host.RttMicros(a) ?? long.MaxValue).CompareTo(
                (WasSilent(b), core.Host.RttMicros(b) ?? long.MaxValue));
            return order != 0 ? order : a.CompareTo(b);
        });
    }

    private bool IsHere(NodeId node) =>
        core.View.Nodes.TryGetValue(node, out var record) && string.Equals(record.Region, core.Host.Self.Region, StringComparison.Ordinal);

    private bool IsFresh(HlcTimestamp at, long ageMicros, long maxStalenessMs) =>
        at >= core.Host.ClockAgo(WithMarginBeforeStart(maxStalenessMs)) && ageMicros / 1000 <= maxStalenessMs;

    // After an election, timestamps are ahead of the wall clock by about the duration of a lease. The node's clock remembers such periods
    // only since its start. So a bound that reaches further back is shortened.
    private long WithMarginBeforeStart(long maxStalenessMs)
    {
        var uptimeMs = (long)core.Host.Time.GetElapsedTime(_startedAt).TotalMilliseconds;
        return maxStalenessMs <= uptimeMs || PlantedBug.Is("gateway.no-margin-before-start")
            ? maxStalenessMs
            : Math.Max(uptimeMs, maxStalenessMs - (long)core.Host.SupportDuration.TotalMilliseconds);
    }

    // This node's own replica needs no call. Others in this region are asked only when it is missing or too stale.
    private async Task<(HlcTimestamp Resolved, long AgeMicros)> LocalFreshnessAsync(
        RangeDescriptor range, ReadBound.Bounded bound, RequestState scope)
    {
        var maxStalenessMs = bound.MaxStalenessMs;
        var (best, bestAge) = (HlcTimestamp.Zero, 0L);
        if (core.Host.LocalReplica(range.Id) is { } own)
        {
            (best, bestAge) = (own.Resolved, own.PromiseAgeMicros);
            if (IsFresh(best, bestAge, maxStalenessMs))
            {
                return (best, bestAge);
            }
        }

        // A leaseholder in this region can serve the current time. It is fresher than the other replicas here, and as near. The other
        // ranges then determine the timestamp.
        var leader = LivingLeader(range);
        if (!bound.LocalOnly && IsHere(leader))
        {
            return (core.Host.Clock, 0);
        }

        var neighbours = new List<NodeId>();
        AddReplicas(range, neighbours, anywhere: !bound.LocalOnly && !leader.IsSome);
        foreach (var node in neighbours)
        {
            var result = await CallNearbyAsync(node, node == neighbours[^1], range, new RangeOperation.Freshness(), scope);
            if (result.Outcome is RangeOutcome.Fresh fresh && fresh.Resolved > best)
            {
                (best, bestAge) = (fresh.Resolved, fresh.PromiseAgeMicros);
                if (IsFresh(best, bestAge, maxStalenessMs))
                {
                    break;
                }
            }
        }

        return (best, bestAge);
    }

    private static RangeOperation AtMoment(RangeOperation operation, HlcTimestamp at) => operation switch
    {
        RangeOperation.Get get => get with { At = at },
        RangeOperation.Scan scan => scan with { At = at },
        _ => operation,
    };

    private static RangeOperation LocalOnly(RangeOperation operation) => operation switch
    {
        RangeOperation.Get get => get with { LocalOnly = true },
        RangeOperation.Scan scan => scan with { LocalOnly = true },
        _ => operation,
    };

    private static string ConsistencyText(string bound, bool localOnly) => localOnly ? bound + ";local-only" : bound;
}
