using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Runtime;
using OrleansGeo.Sdk;
using OrleansGeo.Sdk.Providers;

namespace OrleansGeo.Tests.Sdk.Providers;

/// <summary>Each test has its own cluster id in a common table.</summary>
public sealed class GrainDirectoryTests(EmbeddedFixture cluster) : IClassFixture<EmbeddedFixture>
{
    private static readonly GrainId s_grain = GrainId.Create("cart", "ann");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Concurrent_registrations_and_replacements_have_one_winner()
    {
        var directory = Directory("race");
        GrainAddress? previous = null;
        for (var round = 0; round < 2; round++)
        {
            var answers = await Task.WhenAll(Enumerable.Range(1, 4).Select(silo => directory.Register(At(silo), previous, Cancellation)));
            var winner = Assert.Single(answers.Distinct())!;
            Assert.NotEqual(previous, winner);
            previous = await directory.Lookup(s_grain, Cancellation);
            Assert.Equal((winner, 7), (previous, previous!.MembershipVersion.Value));
        }

        Assert.Null(await Directory("other").Lookup(s_grain, Cancellation));
    }

    [Fact]
    public async Task Unregister_removes_only_the_same_activation()
    {
        var (directory, address) = (Directory("remove"), At(1));
        await directory.Unregister(address, Cancellation);
        await directory.Register(address, At(2), Cancellation);
        await directory.Unregister(At(1), Cancellation);
        Assert.Equal(address, await directory.Lookup(s_grain, Cancellation));
        await directory.Unregister(address, Cancellation);
        Assert.Null(await directory.Lookup(s_grain, Cancellation));
    }

    [Theory]
    [InlineData(1, SiloStatus.Dead, true)]
    [InlineData(2, SiloStatus.Dead, false)]
    [InlineData(1, SiloStatus.ShuttingDown, false)]
    public async Task First_active_silo_removes_the_rows_of_a_dead_one(int self, SiloStatus status, bool removes)
    {
        var (directory, alive) = (Directory($"dead {self} {status}"), At(2, GrainId.Create("cart", "bob")));
        await directory.Register(At(3), null, Cancellation);
        await directory.Register(alive, null, Cancellation);
        await Cleanup(self, status).Start([Silo(3)], directory.RemoveRowsAsync);
        Assert.Equal(removes, await directory.Lookup(s_grain, Cancellation) is null);
        Assert.Equal(alive, await directory.Lookup(alive.GrainId, Cancellation));
    }

    private static SiloAddress Silo(int number) => SiloAddress.New(IPAddress.Loopback, 100 + number, number);

    private static GrainAddress At(int silo, GrainId? grain = null) =>
        new() { GrainId = grain ?? s_grain, SiloAddress = Silo(silo), ActivationId = ActivationId.NewId(), MembershipVersion = new(7) };

    private static DeadSiloCleanup Cleanup(int self, SiloStatus ofThird)
    {
        var members = Enumerable.Range(1, 3).Select(i => new ClusterMember(Silo(i), i == 3 ? ofThird : SiloStatus.Active, $"s{i}"))
            .ToImmutableDictionary(static member => member.SiloAddress);
        return new(Silo(self), () => new(members, new(7)), NullLogger.Instance, Cancellation);
    }

    private GeoGrainDirectory Directory(string id) =>
        new(
            new(cluster.Client(cluster.HomeStore), new GeoProviderOptions { Database = "geo", Table = "activations" }, null), id,
            Cleanup(1, SiloStatus.Active));
}
