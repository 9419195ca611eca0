using OrleansGeo.Transactions;

namespace OrleansGeo.Localities;

/// <summary>
/// Gives the region of this node the <see cref="KeyBlock"/>s of the values that it has taken from a sequence. One transaction finds them
/// empty in all other partitions, and writes their grants and markers. If that fails, new rows ask all regions, as for any other key.
/// </summary>
internal sealed class KeyBlockGrants(GatewayServices core, TransactionReads transactionReads, IntentResolver resolver)
{
    /// <summary>Test builds only: a region gets a block in which another region has rows.</summary>
    public const string BugGrantsUsed = "key-blocks.grants-used";

    /// <summary>Test builds only: the former owner of a block keeps its grant.</summary>
    public const string BugGrantsTwice = "key-blocks.grants-twice";

    private const int BlocksMax = 256;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(3);

    /// <summary>True if nodes take the values of a sequence in whole blocks, and ask for their grants.</summary>
    public static bool AreWanted(SequenceCounter counter) => counter is { Block: >= KeyBlock.Size, Sequence.Increment: 1 }
        && RowLayout.Of(counter.Table) is { Regions.FollowsFromKey: false } layout && KeyBlock.AreUsedBy(layout)
        && layout.KeyPositions[0] == counter.Position;

    /// <summary>Tries to get the blocks between two values. No row may have one of them before it returns.</summary>
    public async Task TryAsync(RequestState whole, TableDescriptor table, long first, long last)
    {
        // Nodes of the previous release revoke nothing, and neither do the large writes to a table that is held.
        KeyBlock[] blocks = [.. KeyBlock.Within(first, last).TakeLast(BlocksMax)];
        if (blocks.Length == 0 || core.View.Version < ClusterVersion.Fourth || table.PartitionIn(core.Host.Self.Region) is not { } owner
            || core.View.TableOf(table.Id)?.Info is not { Hold: null } published || published.SchemaVersion != table.SchemaVersion)
        {
            return;
        }

        var scope = whole.ForkWrite().Fork(whole.Remaining / 2 < s_timeout ? whole.Remaining / 2 : s_timeout);
        scope.Schema.IsReliedOn = true;
        scope.AddTable(table);
        var spans = table.Partitions.Where(one => one.Id != owner.Id)
            .Select(one => new KeySpan(blocks[0].RowsIn(one.Id).Start, blocks[^1].RowsIn(one.Id).End)).ToArray();
        if (await RejectEarlierWritersAsync(scope, table, spans) && await FindEmptyAsync(scope, spans) is { } at)
        {
            var transaction = new TransactionState(new(NodeId.None, 0, []), table.Database, new()) { ReadAt = at };
            Array.ForEach(spans, span => transaction.Reads.AddSpan(span, rows: 0));
            Array.ForEach(blocks, block => Grant(transaction, table, block, owner.Id));
            var body = new OpenBody(core, new(core, transactionReads), transaction) { ChecksAreGuards = true };
            await new TransactionCoordinator(core, resolver, transactionReads, scope, body, RowWrites.Unnamed(core), false).RunAsync();
        }

        whole.Cost.AddHops(scope.Cost.Path);
    }

    private static void Grant(TransactionState transaction, TableDescriptor table, KeyBlock block, long owner)
    {
        Write(block.GrantIn(owner), KeyBlock.Encode(table.SchemaVersion));
        foreach (var partition in table.Partitions)
        {
            Write(block.MarkerIn(partition.Id), KeyBlock.Encode(owner));
            if (partition.Id != owner && !PlantedBug.Is(BugGrantsTwice))
            {
                Write(block.GrantIn(partition.Id), value: null);
            }
        }

        void Write(Key key, byte[]? value) =>
            transaction.Writes = transaction.Writes.With(key, new(table, [], value, transaction.Writes.NextOrder) { IsEntry = true });
    }

    // A node that does not know of the sequence yet would look for no marker.
    private async Task<bool> RejectEarlierWritersAsync(RequestState scope, TableDescriptor table, KeySpan[] spans)
    {
        if (table.Spec.Columns[RowLayout.Of(table).KeyPositions[0]].SequenceGeneration == 0 || table.MinSchemaVersion == 0)
        {
            return true;
        }

        // The first call only asks. The second must not end the transactions for which a job still waits.
        return await FenceAsync(version: 0)
            || (await core.TableUsers.AwaitNoneAsync(scope, [new(table.Id, table.MinSchemaVersion)], holder: null) is null
                && await FenceAsync(table.MinSchemaVersion));

        async Task<bool> FenceAsync(int version)
        {
            var areFenced = true;
            var error = await SpansByRange.AskAsync(
                core, scope, spans, span => new RangeOperation.Fence(span, version),
                end => areFenced &= end.Outcome is RangeOutcome.Described { Descriptors: [var range] }
                    && range.MinSchemaVersion >= table.MinSchemaVersion);
            return error is null && areFenced;
        }
    }

    // Returns a timestamp at which the spans have no rows, or null.
    private async Task<HlcTimestamp?> FindEmptyAsync(RequestState scope, KeySpan[] spans)
    {
        var (at, areEmpty) = (core.Host.Clock, true);
        var error = await SpansByRange.AskAsync(
            core, scope, spans, span => new RangeOperation.TransactionalScan(span, at, at, Descending: false, RowsMax: 1, BytesMax: 1),
            end => areEmpty &= end.Outcome is RangeOutcome.TransactionalRows { Rows: [], Resume: null } read && read.ReadAt == at);
        return error is null && (areEmpty || PlantedBug.Is(BugGrantsUsed)) ? at : null;
    }
}
