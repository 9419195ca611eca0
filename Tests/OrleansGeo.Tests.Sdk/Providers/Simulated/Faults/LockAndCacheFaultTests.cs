using OrleansGeo.Client;
using OrleansGeo.Tables;
using OrleansGeo.Tests.Engine;

namespace OrleansGeo.Tests.Sdk.Providers;

/// <summary>The calls of locks and of the cache, with each fault.</summary>
public sealed class LockAndCacheFaultTests
{
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(30);

    public static TheoryData<string, StoreFault> LockCalls => FaultyCalls.Cases("watch", "take", "renew", "renew never", "release");

    public static TheoryData<string, StoreFault> CacheCalls => FaultyCalls.Cases("get", "extend", "refresh", "set", "remove");

    [Theory]
    [MemberData(nameof(LockCalls))]
    public void Lock_without_a_holder_is_free_long_before_its_lease_ends(string call, StoreFault fault) =>
        FaultyCalls.Run(fault, async calls =>
        {
            var (world, locks) = (calls.World, new GeoLocks(calls.Client.Database("geo")) { Lease = s_lease });
            GeoLock? held = await locks.AcquireAsync(call is "watch" or "take" ? "other" : "a");
            switch (call)
            {
                case "watch":
                    await held.DisposeAsync();
                    await calls.ReadAsync(async () => held = await locks.TryAcquireAsync("a"));
                    break;
                case "take":
                    await held.DisposeAsync();
                    await calls.WriteAsync(async () => held = await locks.AcquireAsync("a"));
                    break;
                case "release":
                    await calls.SucceedAsync(() => held.DisposeAsync().AsTask());
                    break;
                default:
                    await calls.OutageAsync(call == "renew" ? 16 : 28);
                    await world.PauseAsync(call == "renew" ? 15 : 0);
                    Assert.Equal(call == "renew never" && fault != StoreFault.Slow, held.Lost.IsCancellationRequested);
                    break;
            }

            await (held?.DisposeAsync() ?? ValueTask.CompletedTask);
            await calls.SettleAsync();
            var began = world.Now;
            await using var next = await new GeoLocks(world.Database).AcquireAsync("a");
            Assert.InRange(world.Now - began, TimeSpan.Zero, s_lease / 10);
        });

    [Fact]
    public void Lock_whose_answer_comes_after_its_lease_is_lost_at_once() => FaultyCalls.Run(StoreFault.Slow, calls =>
    {
        var locks = new GeoLocks(calls.Client.Database("geo")) { Lease = TimeSpan.FromSeconds(1) };
        return calls.SucceedAsync(async () => Assert.True((await locks.AcquireAsync("a")).Lost.IsCancellationRequested));
    });

    [Fact]
    public void Locks_of_one_client_check_their_table_again_only_after_a_drop() => FaultyCalls.Run(StoreFault.None, async calls =>
    {
        await UseAsync();
        var before = calls.Store.Requests;
        await UseAsync();
        Assert.Equal(3, calls.Store.Requests - before);
        await calls.World.Database.ExecuteScriptAsync("DROP TABLE locks");
        await UseAsync();

        async Task UseAsync() => await (await new GeoLocks(calls.Client.Database("geo")).AcquireAsync("a")).DisposeAsync();
    });

    [Theory]
    [MemberData(nameof(CacheCalls))]
    public void Cache_reports_every_failure_but_that_of_extending_an_entry(string call, StoreFault fault) =>
        FaultyCalls.Run(fault, async calls =>
        {
            var cache = new GeoDistributedCache(calls.Client.Database("geo"), new());
            await cache.SetAsync("a", [1], new() { SlidingExpiration = TimeSpan.FromSeconds(20) });
            await calls.World.PauseAsync(call is "extend" or "refresh" ? 3 : 0);
            await (call switch
            {
                "get" => calls.ReadAsync(() => cache.GetAsync("a")),
                "extend" => calls.SucceedAsync(async () => Assert.Equal([1], await cache.GetAsync("a"))),
                "refresh" => calls.WriteAsync(() => cache.RefreshAsync("a")),
                "set" => calls.WriteAsync(() => cache.SetAsync("a", [2], new())),
                _ => calls.WriteAsync(() => cache.RemoveAsync("a")),
            });

            // A late extension must not give a new entry the end of the old one.
            await (call is "set" or "remove" ? Task.CompletedTask : cache.SetAsync("a", [3], new()));
            await calls.SettleAsync();
            var row = (await calls.World.Database.Table<CacheRow>("cache").GetAsync("a")).Value;
            int? expected = call is not ("set" or "remove") ? 3 : fault == StoreFault.Refused ? 1 : call == "set" ? 2 : null;
            Assert.Equal((expected, expected == 1), ((int?)row?.Value[0], row?.ExpiresAt is not null));
        });
}
