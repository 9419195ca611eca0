using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Hosting;
using Orleans.Runtime;
using OrleansGeo.GrainInterfaces;

namespace OrleansGeo.Grains;

/// <summary>
/// Bounds the time for which a frozen silo stays in the membership, where it keeps all other silos from joining. Orleans evicts a silo only
/// when a third one confirms in time that it does not answer, and asks again without a limit while the third ones are frozen or slow too.
/// This watch needs no third silo: it evicts a silo that neither writes its heartbeat nor reacts to a connection. A silo
/// watches while it joins too, because after a crash of all silos no active one is left to evict the silo of a lost node.
/// </summary>
/// <param name="table">The membership.</param>
/// <param name="self">The silo that watches.</param>
/// <param name="reacts">Returns whether a process runs at the address of a silo.</param>
/// <param name="time">The clock.</param>
/// <param name="log">The log.</param>
internal sealed partial class SilentSiloWatch(
    IMembershipTable table, SiloAddress self, Func<IPEndPoint, Task<bool>> reacts, TimeProvider time, ILogger<SilentSiloWatch> log)
{
    /// <summary>The time between two checks.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    // Silos write a heartbeat every 30 seconds. The rest is as long as Orleans lets a silo be cut off.
    private static readonly TimeSpan s_silenceMax = TimeSpan.FromSeconds(45);

    private Dictionary<SiloAddress, (DateTime Heartbeat, long Since)> _seen = [];

    /// <summary>Makes a silo watch the others while it joins and runs.</summary>
    public static void AddTo(ISiloBuilder silo) =>
        silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(static services => new Service(services));

    /// <summary>Reads the membership, and evicts the silent silos. A failure of the table only delays that.</summary>
    public async Task CheckAsync(CancellationToken cancellation)
    {
        try
        {
            var members = await table.ReadAllAsync(cancellation);
            var active = members.Members.Select(static member => member.Item1).Where(static one => one.Status == SiloStatus.Active);
            _seen = active.ToDictionary(static entry => entry.SiloAddress, entry =>
                _seen.TryGetValue(entry.SiloAddress, out var seen) && seen.Heartbeat == entry.IAmAliveTime
                    ? seen
                    : (entry.IAmAliveTime, time.GetTimestamp()));
            _seen.Remove(self);
            var late = _seen.Where(silo => time.GetElapsedTime(silo.Value.Since) >= s_silenceMax).Select(silo => silo.Key);
            await EvictAsync([.. late], cancellation);
        }
        catch (Exception failure) when (failure is not OperationCanceledException || !cancellation.IsCancellationRequested)
        {
            // The other silos may not have reached the table either. Orleans reports the failures of the table.
            _seen.Clear();
        }
    }

    private async Task EvictAsync(SiloAddress[] late, CancellationToken cancellation)
    {
        var reactions = await Task.WhenAll(late.Select(silo => reacts(silo.Endpoint)));
        foreach (var silo in late.Where((_, i) => !reactions[i]))
        {
            var members = await table.ReadAllAsync(cancellation);
            if (members.TryGet(self)?.Item1.Status is SiloStatus.Active or SiloStatus.Joining
                && members.TryGet(silo) is ({ Status: SiloStatus.Active } entry, var tag) && entry.IAmAliveTime == _seen[silo].Heartbeat
                && await table.DeclareDeadAsync(entry, tag, members.Version, cancellation))
            {
                LogEvicted(entry.SiloName, silo);
            }
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "Declared silo {Name} at {Silo} dead: it writes no heartbeat and does not react to a connection.")]
    private partial void LogEvicted(string name, SiloAddress silo);

    private sealed class Service(IServiceProvider services) : BackgroundService, ILifecycleParticipant<ISiloLifecycle>
    {
        // A hosted service would start only after the silo has joined.
        public void Participate(ISiloLifecycle lifecycle) =>
            lifecycle.Subscribe(nameof(SilentSiloWatch), ServiceLifecycleStage.AfterRuntimeGrainServices, StartAsync, StopAsync);

        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            var watch = new SilentSiloWatch(
                services.GetRequiredService<IMembershipTable>(), services.GetRequiredService<ILocalSiloDetails>().SiloAddress,
                SiloPort.ReactsAsync, TimeProvider.System, services.GetRequiredService<ILogger<SilentSiloWatch>>());
            using var timer = new PeriodicTimer(Period);
            while (await timer.WaitForNextTickAsync(stoppingToken))
            {
                await watch.CheckAsync(stoppingToken);
            }
        }
    }
}
