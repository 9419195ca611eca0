using System.Net;
using Orleans;
using Orleans.Runtime;
using OrleansGeo.Sdk;
using OrleansGeo.Sdk.Providers;
using OrleansGeo.Tests.Engine;

namespace OrleansGeo.Tests.Sdk.Providers;

/// <summary>The calls of the membership table, the gateway list and the grain directory, with each fault.</summary>
public sealed class ClusteringFaultTests
{
    private static readonly GrainId s_grain = GrainId.Create("cart", "ann");
    private static readonly DateTime s_start = new(2026, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    public static TheoryData<string, StoreFault> MembershipCalls =>
        FaultyCalls.Cases("read", "read row", "gateways", "insert", "update", "heartbeat", "cleanup", "delete");

    public static TheoryData<string, StoreFault> DirectoryCalls =>
        FaultyCalls.Cases("lookup", "register", "replace", "unregister", "cleanup");

    [Theory]
    [InlineData(StoreFault.Refused, true)]
    [InlineData(StoreFault.Refused, false)]
    [InlineData(StoreFault.Unanswered, true)]
    [InlineData(StoreFault.Unanswered, false)]
    [InlineData(StoreFault.Late, true)]
    [InlineData(StoreFault.Slow, true)]
    public void A_starting_silo_waits_for_the_end_of_an_outage(StoreFault fault, bool sparesReads) => FaultyCalls.Run(fault, async calls =>
    {
        var table = new GeoMembershipTable(calls.Client, new() { Database = "geo", Table = "silos" }, "cluster");

        await Task.WhenAll(calls.OutageAsync(seconds: 40, sparesReads), table.InitializeMembershipTable(true));

        Assert.True(await table.InsertRow(Entry(1, SiloStatus.Joining), (await table.ReadAll()).Version.Next()));
    });

    [Fact]
    public void A_starting_silo_fails_if_the_outage_does_not_end() => FaultyCalls.Run(StoreFault.Refused, calls =>
    {
        var table = new GeoMembershipTable(calls.Client, new() { Database = "geo", Table = "silos" }, "cluster");
        return calls.ReadAsync(() => table.InitializeMembershipTable(true));
    });

    // After a failure, Orleans reads the table and repeats a change that is missing.
    [Theory]
    [MemberData(nameof(MembershipCalls))]
    public void Change_of_the_membership_happens_once(string call, StoreFault fault) => FaultyCalls.Run(fault, async calls =>
    {
        var table = new GeoMembershipTable(calls.Client, new() { Database = "geo", Table = "silos" }, "cluster");
        Assert.True(await table.InsertRow(Entry(1, SiloStatus.Dead), (await table.ReadAll()).Version.Next()));
        var next = (await table.ReadAll()).Version.Next();
        (Func<Task> Call, Func<MembershipEntry[], bool> IsDone, int Versions)? change = call switch
        {
            "insert" => (() => table.InsertRow(Entry(2, SiloStatus.Joining), next), static all => all.Length == 2, 1),
            "update" => (
                () => table.UpdateRow(Entry(1, SiloStatus.Active), "1", next), static all => all[0].Status == SiloStatus.Active, 1),
            "heartbeat" => (() => table.UpdateIAmAlive(Entry(1, SiloStatus.Dead, days: 1)), static all => all[0].IAmAliveTime > s_start, 0),
            "cleanup" => (() => table.CleanupDefunctSiloEntries(new(s_start.AddDays(1))), static all => all.Length == 0, 0),
            "delete" => (() => table.DeleteMembershipTableEntries("cluster"), static all => all.Length == 0, 1),
            _ => null,
        };
        if (change is var (write, isDone, _))
        {
            await calls.WriteAsync(write);
            Assert.Equal(calls.IsExecuted, isDone(await EntriesAsync()));
            await (calls.IsExecuted ? Task.CompletedTask : write());
            Assert.True(isDone(await EntriesAsync()));
        }

        await (call switch
        {
            "read" => calls.ReadAsync(table.ReadAll),
            "read row" => calls.ReadAsync(() => table.ReadRow(Silo(1))),
            "gateways" => calls.ReadAsync(new GeoGatewayListProvider(table, TimeSpan.Zero).GetGateways, typeof(SiloUnavailableException)),
            _ => Task.CompletedTask,
        });
        await calls.SettleAsync();
        Assert.Equal(1 + (change?.Versions ?? 0), (await table.ReadAll()).Version.Version);

        async Task<MembershipEntry[]> EntriesAsync() => [.. (await table.ReadAll()).Members.Select(static member => member.Item1)];
    });

    // A row without an activation leads the next call to its silo. Orleans then replaces a row that names the same silo.
    [Theory]
    [MemberData(nameof(DirectoryCalls))]
    public void Next_activation_is_registered_and_stays(string call, StoreFault fault) => FaultyCalls.Run(fault, async calls =>
    {
        var options = new GeoProviderOptions { Database = "geo", Table = "activations" };
        var directory = new GeoGrainDirectory(new(calls.Client, options, null), "cluster", null!);
        var (first, second, next) = (Activation(), Activation(), Activation());
        var before = await (call == "register" ? directory.Lookup(s_grain) : directory.Register(first));
        await (call switch
        {
            "lookup" => calls.ReadAsync(() => directory.Lookup(s_grain)),
            "register" => calls.WriteAsync(() => directory.Register(second)),
            "replace" => calls.WriteAsync(() => directory.Register(second, first)),
            "unregister" => calls.WriteAsync(() => directory.Unregister(first)),
            _ => calls.WriteAsync(() => directory.RemoveRowsAsync(Silo(1), CancellationToken.None)),
        });
        var after = call == "lookup" || !calls.IsExecuted ? before : call is "register" or "replace" ? second : null;
        Assert.Equal(after, await directory.Lookup(s_grain));
        Assert.Equal(next, await directory.Register(next, await directory.Register(next)));
        await calls.SettleAsync();
        Assert.Equal(next, await directory.Lookup(s_grain));
    });

    private static SiloAddress Silo(int number) => SiloAddress.New(IPAddress.Loopback, 100 + number, 1);

    private static GrainAddress Activation() =>
        new() { GrainId = s_grain, SiloAddress = Silo(1), ActivationId = ActivationId.NewId(), MembershipVersion = new(1) };

    private static MembershipEntry Entry(int number, SiloStatus status, int days = 0) =>
        new() { SiloAddress = Silo(number), Status = status, StartTime = s_start, IAmAliveTime = s_start.AddDays(days) };
}
