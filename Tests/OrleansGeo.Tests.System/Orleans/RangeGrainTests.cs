using Microsoft.Extensions.DependencyInjection;
using Orleans.Concurrency;
using Orleans.Core.Internal;
using Orleans.Hosting;
using Orleans.Runtime;
using Orleans.Runtime.Placement;
using OrleansGeo.GrainInterfaces;
using OrleansGeo.Grains;
using OrleansGeo.Protocol;
using static OrleansGeo.Tests.Orleans.GeoTestCluster;

namespace OrleansGeo.Tests.Orleans;

public sealed class RangeGrainTests
{
    [Theory]
    [InlineData("7@Silo_0", "Silo_0")]
    [InlineData("7@a@b", "a@b")]
    [InlineData("@Silo_0", null)]
    [InlineData("7@", null)]
    [InlineData("7", null)]
    [InlineData("x@Silo_0", null)]
    public void Key_identifies_a_range_and_a_node(string key, string? node) => Assert.Equal(node, RangeGrainKey.NodeOf(key));

    [Fact]
    public async Task Range_grain_runs_on_the_silo_in_its_key()
    {
        await using var cluster = await StartAsync();
        for (var i = 0; i < 3; i++)
        {
            var node = Seed.Nodes[i];
            var reply = await AskAsync(cluster.Grains, node, SystemKeys.RangeId, new RangeOperation.Status());
            Assert.Equal(node.Id, reply!.ServedBy);
            Assert.IsType<RangeOutcome.Described>(reply.Outcome);
        }
    }

    [Fact]
    public async Task Range_grain_of_an_absent_node_cannot_be_activated()
    {
        await using var cluster = await StartAsync();
        var absent = new NodeRecord(new(9), "Silo_9", "r", "z", null);
        await Assert.ThrowsAsync<SiloUnavailableException>(
            () => AskAsync(cluster.Grains, absent, SystemKeys.RangeId, new RangeOperation.Status()));
    }

    [Fact]
    public async Task Range_grain_on_a_wrong_silo_refuses_requests_and_changes_nothing()
    {
        await using var cluster = await StartAsync(
            static silo => silo.AddPlacementDirector<NodePlacement, MisleadingDirector>());
        var range = new RangeId((await cluster.RangeAsync()).Id);
        var leaderName = (await cluster.LeaderAsync()).Name;
        var leader = Seed.Nodes.First(node => node.Name == leaderName);
        var wrongSilo = cluster.Silos.First(silo => silo.Name != leader.Name);
        Ok(await PutAsync(cluster.Client, "a", 1));

        // No silo has cached the location of an unused range. So it is placed now, on a wrong silo.
        MisleadingDirector.Instead = wrongSilo.SiloAddress;
        try
        {
            var refused = await Assert.ThrowsAnyAsync<Exception>(
                () => AskAsync(cluster.Grains, leader, new(987_654), new RangeOperation.Status()));
            Assert.Contains($"does not belong to node {wrongSilo.Name}", refused.ToString(), StringComparison.Ordinal);
        }
        finally
        {
            MisleadingDirector.Instead = null;
        }

        Assert.IsType<RangeOutcome.Described>((await AskAsync(cluster.Grains, leader, range, new RangeOperation.Status()))!.Outcome);
        Assert.Equal(1, Ok(await GetAsync(cluster.Client, "a")).Row["pop"].AsInt64());
    }

    [Fact]
    public async Task Write_through_two_activations_is_applied_once()
    {
        await using var cluster = await StartAsync();
        var leader = await cluster.LeaderAsync();
        var record = Seed.Nodes.First(node => node.Name == leader.Name);
        var range = Ok(await cluster.Client.ListRangesAsync(City, Options, Cancellation)).Items[0];
        var descriptor = HostOn(leader).Node.LocalReplica(new(range.Id))!.Descriptor;
        var write = new RangeOperation.Write(
            [new KeyWrite(WriteKind.Insert, descriptor.Span.Start, RowCodec.Encode([]), Precondition.None)],
            [.. new byte[15], 1],
            [.. new byte[16]],
            60_000,
            false);

        // The second activation begins after the first has ended. The silo itself prevents two activations at the same time.
        var first = Assert.IsType<RangeOutcome.Written>((await AskAsync(cluster.Grains, record, descriptor.Id, write))!.Outcome);
        await cluster.Grains.GetGrain<IRangeGrain>(RangeGrainKey.Of(descriptor.Id, record.Name)).Cast<IGrainManagementExtension>()
            .DeactivateOnIdle(Cancellation);
        var second = Assert.IsType<RangeOutcome.Written>(
            (await AskAsync(cluster.Grains, record, descriptor.Id, write with { MayRepeat = true }))!.Outcome);
        Assert.False(first.Replayed);
        Assert.True(second.Replayed);
        Assert.Equal(first.Version, second.Version);
    }

    internal static async Task<RangeReply?> AskAsync(IGrainFactory grains, NodeRecord node, RangeId range, RangeOperation operation)
    {
        var request = EnvelopeCodec.Standard.Encode(new()
        {
            From = new(100),
            To = node.Id,
            Lane = Lane.Normal,
            Messages = [new RangeRequest { CallId = 1, Range = range, TimeoutMicros = 30_000_000, Operation = operation }],
        });
        var grain = grains.GetGrain<IRangeGrain>(RangeGrainKey.Of(range, node.Name));
        var answer = EnvelopeCodec.Standard.Read((await grain.AskAsync(new Immutable<byte[]>(request), Cancellation)).Value);
        return answer.Messages.Count == 0 ? null : Assert.IsType<RangeReply>(answer.Messages[0]);
    }

    // Places grains on a given silo, like a silo with an outdated view of the cluster.
    private sealed class MisleadingDirector(SiloDirectory book) : IPlacementDirector
    {
        private static SiloAddress? s_instead;

        public static SiloAddress? Instead
        {
            get => Volatile.Read(ref s_instead);
            set => Volatile.Write(ref s_instead, value);
        }

        public Task<SiloAddress> OnAddActivation(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context) =>
            Instead is { } instead ? Task.FromResult(instead) : new NodeDirector(book).OnAddActivation(strategy, target, context);
    }
}
