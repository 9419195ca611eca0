using OrleansGeo.Hosting;
using OrleansGeo.Protocol;
using OrleansGeo.Ranges;

namespace OrleansGeo.Simulation.Swarm;

/// <summary>
/// Indexes multiply the size of a write, sometimes beyond the limit of a transaction. The network carries nothing much larger than that
/// limit. Such a write must be refused, and its range must accept the next one.
/// </summary>
internal sealed class LargeTransactions : BulkFeature
{
    public override double Chance => 0.08;

    protected override ImmutableArray<IndexSpec> Indexes =>
        [.. Enumerable.Range(0, 20).Select(static i => new IndexSpec($"index{i}", ["n"]) { Storing = ["v"] })];

    public override NodeOptions Tune(NodeOptions options) => options with { SplitBytes = 64 << 20 };

    public override async Task RunAsync()
    {
        Cluster.Net.EnvelopeBytesMax = GeoLimits.TransactionBytesMax + (2 << 20);
        Cluster.Net.Observer += CheckEntries;
        foreach (var bytes in (int[])[(int)Prng.Between(1_000, 20_000), (int)Prng.Between(950_000, 1_000_000), 100])
        {
            await DelayAsync(1, 6_000);
            var written = await PutAsync("k", bytes);
            Run.Note($"a row of {bytes} bytes is written: {written.Error?.Code ?? "accepted"}");
            if (written.IsOk && (long)bytes * Indexes.Length > GeoLimits.TransactionBytesMax)
            {
                Fail($"a row of {bytes} bytes was stored in {Indexes.Length} indexes, which is more than a transaction may store");
            }
        }
    }

    // The leader would send such an entry again and again.
    private void CheckEntries(Envelope envelope)
    {
        foreach (var entry in envelope.Consensus.SelectMany(static message => message.Entries))
        {
            if (entry.Payload.Length > Cluster.Net.EnvelopeBytesMax)
            {
                Fail($"{envelope.From} sends a log entry of {entry.Payload.Length} bytes, which the network cannot carry");
            }
        }
    }
}

/// <summary>For some seconds at a time the network loses all envelopes above a size, while heartbeats arrive.</summary>
internal sealed class LostLargeMessages : SwarmFeature
{
    public override double Chance => 0.15;

    public override SimRunOptions? Configure(SimRunOptions options) =>
        options.Features.Any(static feature => feature is LargeTransactions) ? null : options with { IsBadlyTimed = true };

    public override Task RunAsync() => RepeatAsync(8_000, async () =>
    {
        Cluster.Net.EnvelopeBytesMax = (int)Prng.Between(100, 1 << (int)Prng.Between(8, 12));
        Run.Note($"envelopes above {Cluster.Net.EnvelopeBytesMax} bytes are lost");
        await DelayAsync(500, 4_000);
        Cluster.Net.EnvelopeBytesMax = int.MaxValue;
        Run.Note("envelopes of any size arrive");
    });
}

/// <summary>
/// A node is cut off while a range grows and is split, so it needs a snapshot of each part. Its first requests for one of them are lost,
/// so they arrive in any order. One node sends all parts, and they are larger than what it has in flight.
/// </summary>
internal sealed class MissedSplits : BulkFeature
{
    private const int RowBytes = 110_000;

    public override double Chance => 0.15;

    public override SimRunOptions Configure(SimRunOptions options) =>
        options with { LogKeepBytes = Math.Min(options.LogKeepBytes, 8 << 10), IsBadlyTimed = true };

    public override NodeOptions Tune(NodeOptions options) => options with { SplitBytes = 64 << 20 };

    public override async Task RunAsync()
    {
        await DelayAsync(1, 12_000);
        var node = PickNode();
        Run.Note($"{node} is cut off");
        var cut = Cluster.Network.Partition(WanSide.Nodes(node), CutDirection.Both);
        var keys = "abcdwxyz".Select(static letter => $"{letter}").ToList();
        await Task.WhenAll(keys.Select(key => PutAsync(key, RowBytes)));
        foreach (var at in Prng.Chance(0.5) ? (string[])["m"] : ["m", "c"])
        {
            var range = (await MustAsync((store, options) => store.ListRangesAsync(Table, options, default))).Items[0].Id;
            await TryAsync($"split at {at}", (store, options) => store.SplitRangeAsync(range, [Datum.FromString(at)], options, default));
        }

        // The log of each part moves on, so that it does not have the split any more.
        await Task.WhenAll(((string[])["a", "d", "z"]).Select(key => PutAsync(key + key, 20_000)));
        await DelayAsync(1_000, 3_000);
        var parts = (await MustAsync((store, options) => store.ListRangesAsync(Table, options, default))).Items;
        var sender = parts[0].Replicas.First(replica => replica.Node != $"{node}").Node;
        foreach (var part in parts)
        {
            await AskAsync((store, options) => store.TransferLeaderAsync(part.Id, sender, options, default));
        }

        var (late, until) = (Prng.Chance(0.7) ? parts[0].Id : Pick(parts).Id, Run.World.NowMicros + Prng.Between(1_000_000, 3_000_000));
        AlsoLose((envelope, message) =>
            envelope.From == node && message is SnapshotFetch fetch && fetch.Range.Value == late && Run.World.NowMicros < until);
        Cluster.Network.Heal(cut);
        Run.Note($"{node} is connected again");
    }
}
