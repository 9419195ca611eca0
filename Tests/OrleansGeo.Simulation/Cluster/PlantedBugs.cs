using OrleansGeo.Ranges;

namespace OrleansGeo.Simulation;

/// <summary>A planted bug, and the seeds that detect it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Scenario">The scenario that detects it.</param>
/// <param name="From">The first seed.</param>
internal sealed record PlantedSeedBug(string Name, Scenario Scenario, ulong From = 1);

/// <summary>
/// The planted bugs that simulations of whole clusters detect. Each of them disables one rule. Other planted bugs are detected by the
/// property tests of the consensus core and by scripted scenarios, because in whole runs other rules, mostly closed timestamps, hide some
/// bugs of transactions.
/// </summary>
internal static class PlantedBugs
{
    // From this seed on, transactions stay open.
    private const ulong Open = 301;

    /// <summary>All planted bugs.</summary>
    public static ImmutableArray<PlantedSeedBug> All { get; } =
    [
        new("consensus.append-ack-before-persist", Scenario.Rows),
        new("consensus.count-stale-lease", Scenario.Rows),
        new("consensus.serve-before-leader-start", Scenario.Rows),
        new("consensus.vote-ignores-log", Scenario.Rows),
        new("engine.ambiguous-as-failed", Scenario.Rows),
        new("engine.closed-ignores-index", Scenario.Rows),
        new("engine.no-dedupe", Scenario.Rows),
        new("engine.requests-may-double", Scenario.Rows),
        new("garbage.above-threshold", Scenario.Rows),
        new("garbage.forgets-threshold", Scenario.Rows),
        new("garbage.reads-below-threshold", Scenario.Rows),
        new("garbage.tombstone-first", Scenario.Rows),
        new("gateway.bounded-ignores-one-range", Scenario.Rows),
        new(HlcClock.BugForgetsLeaps, Scenario.Rows),
        new("gateway.joins-race", Scenario.Rows),
        new("gateway.retry-with-new-request-id", Scenario.Rows),
        new("gateway.unknown-as-failure", Scenario.Rows),
        new("request-record-does-twice", Scenario.Rows),
        new("transactions.holds-nothing", Scenario.Transactions, 26),
        new("transactions.no-refresh", Scenario.Transactions),
        new("transactions.reads-ignore-intents", Scenario.Transactions),
        new("transactions.recovery-aborts-staged", Scenario.Transactions, 17),
        new("transactions.staged-is-complete", Scenario.Transactions),
        new("transactions.stages-aborted", Scenario.Transactions),
        new("transactions.stages-moved", Scenario.Transactions),
        new("transactions.moves-unseen", Scenario.Transactions, Open),
        new("transactions.no-spans", Scenario.Transactions, Open),
        new("transactions.trusts-clocks", Scenario.Transactions, Open),
        new("grants.commits-without-holder", Scenario.Global),
        new("grants.lifts-promise", Scenario.Global),
        new("grants.no-index", Scenario.Global, 62),
        new("roster.counts-from-answer", Scenario.Global),
        new("roster.reads-past-log", Scenario.Global),
        new("roster.writes-below-ceiling", Scenario.Global),
        new("roster.reads-past-intents", Scenario.GlobalTransactions, Open),
        new(NewestVersions.BugKeepsReplaced, Scenario.Rows),
        new("partitions.anchor-follows-row", Scenario.ByRow),
        new("partitions.many-moments", Scenario.ByRow),
        new("partitions.not-unique", Scenario.ByRow),
        new("partitions.generated-is-new", Scenario.RepeatedRequests),
        new(ChangeScans.BugMissesTransactions, Scenario.ChangeFeeds),
        new("witness.leads", Scenario.Witness, 32),
        new("consensus.defortifies-own-term", Scenario.Overtaken),
        new("domicile.tells-elsewhere", Scenario.SuperRegions),
        new("placement.leaves-super-region", Scenario.SuperRegions),
        new("indexes.entry-stays", Scenario.Indexes),
        new("indexes.unique-nearby", Scenario.Indexes),
        new("indexes.fill-overwrites", Scenario.ChangingIndexes),
        new("indexes.reads-early", Scenario.ChangingIndexes),
        new("columns.reuses-id", Scenario.ChangingColumns),
        new(ClosedTimestamps.BugTrustsEndedLease, Scenario.Sleeps),
        new(RequestAges.BugServesOldRequests, Scenario.Sleeps),
        new("consensus.promotes-early", Scenario.Fleet),
        new("placement.shares-zone", Scenario.Fleet),
        new("placing.never-dead", Scenario.Fleet),
        new("locality.reads-past-with-current-partitions", Scenario.Swarm, 11),
        new("locality.gathers-outside-super-region", Scenario.Swarm, 36),
        new(Placement.VoterSpread.BugLowersGoal, Scenario.Swarm, 113),
        new("rewrites.loses-counters", Scenario.Loads, 2),
        new("drafts.reuses-counter", Scenario.Loads, 2),
        new("rewrites.skips-own-rows", Scenario.Loads, 20),
        new(Storage.RocksDb.BulkBuffer.BugKeepsReplaced, Scenario.Loads, 4),
        new(Protocol.RowUpsert.BugResetsOtherColumns, Scenario.Upserts),
        new(Sql.Running.CallStack.BugWritesWithoutRecord, Scenario.Calls),
        new(Sql.Running.QueryCalls.BugReadsAtOtherTime, Scenario.Calls),
        new("clock.trusts-own-wall-clock", Scenario.Swarm),
        new("entries.have-no-limit", Scenario.Swarm),
        new("snapshots.refused-keeps-turn", Scenario.Swarm, 101),
        new("survival.counts-lagging-voters", Scenario.Swarm, 58),
        new("storage.full-node-stays-full", Scenario.Swarm, 36),
        new("scans.skips-later-deletions", Scenario.Swarm, 5),
        new("scans.skips-new-rows", Scenario.Swarm, 5),
        new("scans.misses-concurrent-rows", Scenario.Swarm, 5),
        new(DigestRead.BugIgnoresLag, Scenario.Swarm, 7),
        new(Localities.ConcealedKeys.BugListsAll, Scenario.Swarm, 3),
        new(Localities.TransactionAnchors.BugAnchorsAtRow, Scenario.Swarm, 3),
        new(Localities.RowConstraints.BugSkipsResults, Scenario.Swarm, 10),
        new(Localities.TriggeredWriter.BugFiresTwice, Scenario.Swarm, 15),
        new(Localities.GeneratedColumns.BugSkipsPatches, Scenario.Swarm, 138),
        new(Localities.RequiredParents.BugTrustsParents, Scenario.Swarm, 104_108),
        new(Schema.ColumnChanges.BugKeepsCounter, Scenario.Swarm, 4),
        new(Sql.Running.StatementOrigins.BugPlansAgain, Scenario.Swarm, 6),
        new(Sql.Reading.Snapshot.BugReadsAtManyTimestamps, Scenario.Swarm, 3),
        new(Sql.Running.TransactionAccess.BugLeavesExpiredRows, Scenario.Swarm, 8),
        new(RangeLocks.BugFindsNoLoss, Scenario.Swarm, 12),
        new(Schema.Operations.JobWaits.BugHidesWaits, Scenario.Swarm),
        new(Localities.LockedTableReads.BugWaits, Scenario.Swarm),
        new(Schema.Drafts.DraftRecovery.BugOmitsSettings, Scenario.Swarm, 2),
        new(Localities.RandomKeys.BugTrustsShown, Scenario.Swarm, 2),
        new(Sql.Running.SnapshotReads.BugLastUpdaterWins, Scenario.Swarm),
        new(Sql.Running.BlockSnapshot.BugRenews, Scenario.Swarm),
        new(Localities.MovedChildren.BugMovesTwice, Scenario.Swarm, 34),
        new(Localities.StatementReads.BugForgetsAll, Scenario.Swarm, 27),
    ];
}
