namespace OrleansGeo.Localities;

/// <summary>A timestamp at or above every commit that was acknowledged before it was asked for, in some partitions.</summary>
internal readonly record struct SnapshotTimestamp(HlcTimestamp At, IReadOnlySet<long> Partitions);

/// <summary>
/// Finds a timestamp at which a transaction can read any table of a database, and ignore all newer versions. It asks each node with leases
/// of the database for its clock, in one call. Callers that need it to be cheap share these calls.
/// <para>
/// A transaction commits at the timestamp of one of its intents, and the clock of a leaseholder is above the intents of its range. So the
/// highest of these clocks is above all acknowledged commits, and no call waits for an intent. That needs every range of the database: a
/// range with an unresolved intent does not know how far another one has moved the commit. So a snapshot of only one region waits for the
/// intents there.
/// </para>
/// </summary>
internal sealed class SnapshotTimestamps(GatewayServices core)
{
    /// <summary>Test builds only: the timestamp of a snapshot is the clock of this node.</summary>
    public const string BugTrustsClock = "snapshots.trusts-own-clock";

    /// <summary>Test builds only: a range is left out if the node that was asked has lost its lease.</summary>
    public const string BugSkipsMovedLease = "snapshots.skips-moved-lease";

    // A change of the schema does not matter for the time of a range, so the question passes every fence but that of a drop.
    private const int AnySchemaVersion = RangeDescriptor.DroppedSchema - 1;

    // A new leaseholder serves sooner than that.
    private static readonly TimeSpan s_waitMax = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_cheapWaitMax = TimeSpan.FromMilliseconds(250);

    private readonly LeaseMaps _maps = new(core);

    // Has each database with a running round. The value is the next round, if a caller waits for it.
    private readonly Dictionary<string, TaskCompletionSource<LeaseMap?>?> _nextRounds = new(StringComparer.Ordinal);

    /// <summary>Returns null if a range does not answer in time, or if the timestamp must be cheap and is not.</summary>
    public async ValueTask<SnapshotTimestamp?> TryFindAsync(RequestState scope, string database, SnapshotReach reach)
    {
        if (_maps.Find(database, reach) is not { } map)
        {
            return null;
        }

        var asked = map;
        if (reach == SnapshotReach.Cheap)
        {
            asked = await JoinNextRoundAsync(database);
        }
        else if (!await TryAskAsync(scope, database, map, reach))
        {
            return null;
        }

        return asked is null ? null : new(HlcTimestamp.Later(core.Host.Clock, scope.Whole.Session), asked.Partitions);
    }

    /// <summary>Does the same for the whole database, independently of the request that starts it.</summary>
    public Task<SnapshotTimestamp?> TryFindBesideAsync(string database) =>
        TryFindAsync(core.Host.NewRequest(s_waitMax), database, SnapshotReach.Whole).AsTask();

    // The answers of a running round may be older than a commit that the caller must see.
    private Task<LeaseMap?> JoinNextRoundAsync(string database)
    {
        var isRunning = _nextRounds.TryGetValue(database, out var round);
        round = _nextRounds[database] = round ?? new();
        if (!isRunning)
        {
            core.Host.StartShared(database, RunRoundsAsync);
        }

        return round.Task;
    }

    private async Task RunRoundsAsync(string database)
    {
        while (_nextRounds[database] is { } round)
        {
            _nextRounds[database] = null;
            var map = _maps.Find(database, SnapshotReach.Cheap);
            if (map is not null && !await TryAskAsync(core.Host.NewRequest(s_cheapWaitMax), database, map, SnapshotReach.Cheap))
            {
                map = null;
                _ = SuspendAsync(database);
            }

            round.SetResult(map);
        }

        _nextRounds.Remove(database);
    }

    // Transactions that may not need a snapshot must not wait for the election of a range that they may not use.
    private async Task SuspendAsync(string database)
    {
        _maps.Suspend(database);
        if (await TryFindBesideAsync(database) is not null)
        {
            _maps.Forget(database, SnapshotReach.Cheap);
        }
    }

    // After true, the clock of this node is above all answers.
    private async Task<bool> TryAskAsync(RequestState scope, string database, LeaseMap map, SnapshotReach reach)
    {
        var part = scope.Fork(s_waitMax);
        part.Schema.ForgetTables();
        HlcTimestamp?[] answers = [];
        if (!PlantedBug.Is(BugTrustsClock))
        {
            answers = await part.InParallelAsync(map.Calls, (fork, call) => AskAsync(fork, database, call.Node, call.Ask, reach));
        }

        scope.Join([part]);
        return Array.TrueForAll(answers, answer => answer is { } at && core.Host.TryObserve(at));
    }

    private async Task<HlcTimestamp?> AskAsync(
        RequestState scope, string database, NodeId node, RangeOperation.ConfirmLeases ask, SnapshotReach reach)
    {
        var found = await TryConfirmAsync(scope, node, ask);
        if (found is not null && (found.Unanswered.IsEmpty || PlantedBug.Is(BugSkipsMovedLease)))
        {
            return found.Latest;
        }

        var mustBeCheap = reach == SnapshotReach.Cheap;
        if (!ask.SkipsIntents || found?.Unanswered.All(part => part.Hint == node) != true)
        {
            _maps.Forget(database, reach);
        }

        if (found is null)
        {
            if (mustBeCheap)
            {
                return null;
            }

            return await AskEachAsync(scope, ask.Parts, HlcTimestamp.Zero);
        }

        foreach (var part in found.Unanswered.Where(static part => part.Hint.IsSome))
        {
            core.Router.NoteLeaseholder(ask.Parts[part.Position].Range, part.Hint);
        }

        if (mustBeCheap && !found.Unanswered.All(part => _maps.IsHere(part.Hint)))
        {
            return null;
        }

        return await AskEachAsync(scope, [.. found.Unanswered.Select(part => ask.Parts[part.Position])], found.Latest);
    }

    private async Task<RangeOutcome.TimestampsFound?> TryConfirmAsync(RequestState scope, NodeId node, RangeOperation.ConfirmLeases ask)
    {
        if (scope.IsOver)
        {
            return null;
        }

        using var timer = scope.Whole.TimeCall(ask, ask.Parts[0].Range, node);
        var result = await core.Host.CallAsync(node, ask.Parts[0].Range, ask, scope.Remaining / 2, scope.Cancellation);
        scope.Cost.AddHops(result.Path);
        return result.Outcome as RangeOutcome.TimestampsFound;
    }

    // These calls follow splits and elections, but they also wait for the intents of their ranges.
    private async Task<HlcTimestamp?> AskEachAsync(RequestState scope, ImmutableArray<RangePart> parts, HlcTimestamp latest)
    {
        var (tables, ends) = (new RequestSchemaVersions(), new List<CallEnd>());
        var partitions = parts.Select(static part => TableKeys.TableOf(part.Span.Start.Span)).Distinct();
        foreach (var table in partitions.Select(core.View.TableOf).OfType<TableRecord>())
        {
            tables.Add(table.Info with { SchemaVersion = AnySchemaVersion, Hold = null });
        }

        scope.Schema.RelyOn(tables);
        var error = await SpansByRange.AskAsync(
            core, scope, parts.Select(static part => part.Span), static span => new RangeOperation.LatestTimestamp(span), ends.Add);
        return error is null && ends.TrueForAll(static end => end.Outcome is RangeOutcome.Found)
            ? ends.Select(static end => ((RangeOutcome.Found)end.Outcome!).ReadAt).Append(latest).Max()
            : null;
    }
}
