using System.Net;
using Orleans;
using Orleans.Runtime;
using OrleansGeo.Sdk.Providers;
using OrleansGeo.Tests.Orleans;
using OrleansGeo.Wire;

namespace OrleansGeo.Tests.Sdk.Providers;

/// <summary>The membership of an application's silos. Each test has its own cluster id in a common table.</summary>
public sealed class MembershipTableTests(EmbeddedFixture cluster) : IClassFixture<EmbeddedFixture>
{
    private static readonly DateTime s_now = new(2026, 1, 10, 0, 0, 0, DateTimeKind.Utc);

    private readonly string _id = TestContext.Current.Test!.TestDisplayName;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private GeoMembershipTable Table => field ??= TableOf(cluster.HomeStore, _id);

    [Fact]
    public async Task Entry_is_read_as_it_was_written_in_its_cluster_only()
    {
        var entry = Entry(1);
        (entry.RoleName, entry.UpdateZone, entry.FaultZone) = ("role", 2, 3);
        entry.AddSuspector(Entry(2).SiloAddress, s_now.AddTicks(1));
        await InsertAsync(entry);
        var read = await Table.ReadRowAsync(entry.SiloAddress, Cancellation);
        Assert.Equal((1, entry.ToFullString()), (read.Version.Version, Assert.Single(read.Members).Item1.ToFullString()));
        Assert.Equal(entry.SuspectTimes, read.Members[0].Item1.SuspectTimes);
        var other = await TableOf(cluster.HomeStore, _id + "2").ReadAllAsync(Cancellation);
        Assert.Equal((0, 0), (other.Version.Version, other.Members.Count));
    }

    [Fact]
    public async Task One_concurrent_insert_wins_at_each_version()
    {
        for (var round = 1; round <= 2; round++)
        {
            var next = (await Table.ReadAllAsync(Cancellation)).Version.Next();
            var won = await Task.WhenAll(Enumerable.Range(round * 10, 4).Select(i => Table.InsertRowAsync(Entry(i), next, Cancellation)));
            var after = await Table.ReadAllAsync(Cancellation);
            Assert.Equal((1, round, round), (won.Count(static one => one), after.Members.Count, after.Version.Version));
            Assert.False(await Table.InsertRowAsync(after.Members[0].Item1, after.Version.Next(), Cancellation));
        }
    }

    [Fact]
    public async Task Update_needs_both_tags_and_a_heartbeat_changes_neither()
    {
        await InsertAsync(Entry(1));
        var before = await Table.ReadAllAsync(Cancellation);
        await InsertAsync(Entry(2));
        var (now, tag, dead) = (await Table.ReadAllAsync(Cancellation), before.Members[0].Item2, Entry(1, SiloStatus.Dead));
        await Table.UpdateIAmAliveAsync(Entry(1, days: 1), Cancellation);
        await Table.UpdateIAmAliveAsync(Entry(3), Cancellation);
        Assert.Equal([s_now.AddDays(1), s_now], (await EntriesAsync()).Select(static entry => entry.IAmAliveTime));
        Assert.False(await Table.UpdateRowAsync(dead, tag, before.Version.Next(), Cancellation));
        Assert.False(await Table.UpdateRowAsync(dead, "other", now.Version.Next(), Cancellation));
        Assert.False(await Table.UpdateRowAsync(Entry(3), tag, now.Version.Next(), Cancellation));
        Assert.True(await Table.UpdateRowAsync(dead, tag, now.Version.Next(), Cancellation));
        Assert.Equal([SiloStatus.Dead, SiloStatus.Active], (await EntriesAsync()).Select(static entry => entry.Status));
    }

    [Fact]
    public async Task Cleanup_removes_only_dead_silos_without_a_recent_event()
    {
        var suspected = Entry(4, SiloStatus.Dead, days: -9);
        suspected.AddSuspector(Entry(1).SiloAddress, s_now);
        await InsertAsync(Entry(1, SiloStatus.Joining, -9), Entry(2, SiloStatus.Dead, -9), Entry(3, SiloStatus.Dead), suspected);
        await Table.CleanupDefunctSiloEntriesAsync(new(s_now.AddDays(-1)), Cancellation);
        Assert.Equal(["s1", "s3", "s4"], (await EntriesAsync()).Select(static entry => entry.SiloName));
    }

    [Fact]
    public async Task Deleting_the_entries_invalidates_earlier_versions()
    {
        var empty = await Table.ReadAllAsync(Cancellation);
        await InsertAsync(Entry(1), Entry(2));
        await Table.DeleteMembershipTableEntriesAsync(_id, Cancellation);
        Assert.Empty(await EntriesAsync());
        Assert.False(await Table.InsertRowAsync(Entry(3), empty.Version.Next(), Cancellation));
    }

    [Fact]
    public async Task Gateways_are_the_active_silos_with_a_gateway_port()
    {
        var closed = Entry(3);
        closed.ProxyPort = 0;
        await InsertAsync(Entry(1), Entry(2, SiloStatus.Joining), closed);
        var gateways = await new GeoGatewayListProvider(Table, TimeSpan.Zero).GetGatewaysAsync(Cancellation);
        Assert.Equal(30_001, Assert.Single(gateways).Port);
    }

    [Fact]
    public async Task Client_that_starts_before_the_first_silo_gets_a_retriable_error()
    {
        var missing = new GeoMembershipTable(
            cluster.Client(cluster.HomeStore), new() { Database = "geo", Table = "missing", CreateTable = false }, _id);
        var gateways = new GeoGatewayListProvider(missing, TimeSpan.Zero);
        await Assert.ThrowsAsync<SiloUnavailableException>(() => gateways.GetGatewaysAsync(Cancellation));
    }

    [Theory]
    [InlineData(false, "running", true)]
    [InlineData(true, "running", false)]
    [InlineData(true, "frozen", true)]
    [InlineData(true, "ended", true)]
    public async Task Vote_after_an_outage_counts_only_against_a_silent_silo(bool hadOutage, string silo, bool counts)
    {
        using var port = new SiloPort(isFrozen: silo == "frozen");
        if (silo == "ended")
        {
            port.Stop();
        }

        var (suspect, store) = (Entry(1), new FailingStore(cluster.HomeStore));
        suspect.SiloAddress = SiloAddress.New(port.Endpoint, 1);
        await InsertAsync(suspect);
        var voter = TableOf(store, _id);
        var read = await voter.ReadAllAsync(Cancellation);
        if (hadOutage)
        {
            store.IsDown = true;
            await Assert.ThrowsAsync<Tables.GeoUnavailableException>(() => voter.ReadAllAsync(Cancellation));
            store.IsDown = false;
        }

        suspect.AddSuspector(Entry(2).SiloAddress, s_now);
        Assert.Equal(counts, await voter.UpdateRowAsync(suspect, read.Members[0].Item2, read.Version.Next(), Cancellation));
    }

    private static MembershipEntry Entry(int number, SiloStatus status = SiloStatus.Active, int days = 0) => new()
    {
        SiloAddress = SiloAddress.New(IPAddress.Loopback, 100 + number, 1),
        Status = status,
        SiloName = $"s{number}",
        HostName = "host",
        ProxyPort = 30_000 + number,
        StartTime = s_now.AddDays(-10),
        IAmAliveTime = s_now.AddDays(days),
    };

    private GeoMembershipTable TableOf(IGeoStore store, string id) =>
        new(cluster.Client(store, timeoutSeconds: 10), new() { Database = "geo", Table = "silos" }, id);

    private async Task<IEnumerable<MembershipEntry>> EntriesAsync() => (await Table.ReadAllAsync(Cancellation)).Members
        .Select(static member => member.Item1).OrderBy(static one => one.SiloAddress);

    private async Task InsertAsync(params MembershipEntry[] entries)
    {
        foreach (var entry in entries)
        {
            Assert.True(await Table.InsertRowAsync(entry, (await Table.ReadAllAsync(Cancellation)).Version.Next(), Cancellation));
        }
    }

    private sealed class FailingStore(IGeoStore inner) : RemoteGeoStore
    {
        public bool IsDown { get; set; }

        protected override Task<byte[]> SendAsync(StoreArea area, string subject, byte[] request, CancellationToken cancellation) =>
            IsDown ? throw new IOException("down") : StoreWire.AnswerAsync(inner, area, request, cancellation);
    }
}
