using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.Runtime;
using OrleansGeo.GrainInterfaces;

namespace OrleansGeo.Grains;

/// <summary>
/// Keeps a starting silo out of the membership until its predecessor, an active silo with the same name, is dead. Orleans recognises a
/// predecessor only by its address, and a new pod has a new one. A starting silo needs an answer from every active silo, so after a crash
/// of all silos they would wait until the old heartbeats are stale. A predecessor that still runs is never declared dead.
/// </summary>
/// <param name="table">The membership.</param>
/// <param name="options">The periods of the membership.</param>
/// <param name="reacts">Returns whether a process runs at the address of a silo.</param>
/// <param name="time">The clock.</param>
/// <param name="log">The log.</param>
internal sealed partial class SiloSuccession(
    IMembershipTable table, ClusterMembershipOptions options, Func<IPEndPoint, Task<bool>> reacts, TimeProvider time,
    ILogger<SiloSuccession> log)
{
    // After Orleans has declared the earlier silos at this address dead, which may have had other names. Before this silo is in the table,
    // because other nodes call the newest silo of a name.
    private const int Stage = ServiceLifecycleStage.AfterRuntimeGrainServices - 1;

    // Without the data, silence is the only evidence, and one check can fail because of a pause.
    private const int SilentChecksMin = 3;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500);

    private TimeSpan StaleAfter => options.IAmAliveTablePublishTimeout * options.NumMissedTableIAmAliveLimit;

    /// <summary>Adds this step to the start of a silo with a node.</summary>
    public static void AddTo(ISiloBuilder silo, GeoNodeSettings settings) =>
        silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(services => new Step(services, settings));

    /// <summary>Returns when no other active silo has the name.</summary>
    /// <param name="name">The name of the starting silo.</param>
    /// <param name="address">Its address.</param>
    /// <param name="hasData">True if it has the data of its node. The predecessor would hold the lock of that data if it still ran.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="NodeRefusedException">The predecessor is alive.</exception>
    public async Task WaitAsync(string name, IPEndPoint address, bool hasData, CancellationToken cancellation)
    {
        var began = time.GetTimestamp();
        var watched = new Dictionary<SiloAddress, Predecessor>();
        while (true)
        {
            try
            {
                var members = await table.ReadAllAsync(cancellation);
                if (members.Members.FirstOrDefault(member => IsPredecessor(member.Item1)) is not (var entry, var tag))
                {
                    return;
                }

                if (!watched.TryGetValue(entry.SiloAddress, out var predecessor))
                {
                    watched[entry.SiloAddress] = predecessor = new(entry.IAmAliveTime, time.GetTimestamp());
                    LogWaits(name, entry.SiloAddress);
                }

                predecessor.IsDead = predecessor.IsDead || await IsDeadAsync(entry, predecessor, members, hasData);
                if (predecessor.IsDead && await table.DeclareDeadAsync(entry, tag, members.Version, cancellation))
                {
                    LogDeclaredDead(name, entry.SiloAddress);
                    continue;
                }
            }
            catch (Exception failure) when (failure is not (NodeRefusedException or OperationCanceledException)
                && time.GetElapsedTime(began) < options.MaxJoinAttemptTime)
            {
                LogTableFailed(failure.Message);
            }

            await Task.Delay(s_pause, time, cancellation);
        }

        bool IsPredecessor(MembershipEntry entry) =>
            entry.Status == SiloStatus.Active && entry.SiloName == name && !entry.SiloAddress.Endpoint.Equals(address);
    }

    private async Task<bool> IsDeadAsync(MembershipEntry entry, Predecessor predecessor, MembershipTableData members, bool hasData)
    {
        if (entry.IAmAliveTime > predecessor.FirstHeartbeat)
        {
            throw new NodeRefusedException(
                $"A silo with the name {entry.SiloName} is running at {entry.SiloAddress.Endpoint}. Stop it first, or give this node "
                + "another name.");
        }

        if (await reacts(entry.SiloAddress.Endpoint))
        {
            // If no heartbeat follows, another program has the address now.
            predecessor.SilentChecks = 0;
            return time.GetElapsedTime(predecessor.FoundAt) > StaleAfter;
        }

        if (hasData || time.GetUtcNow().UtcDateTime - entry.IAmAliveTime > StaleAfter)
        {
            return true;
        }

        // Active silos evict a dead predecessor themselves. And if no silo reacts at all, this silo may be the one that is cut off.
        var (active, joining) = (AnyReactsAsync(members, SiloStatus.Active), AnyReactsAsync(members, SiloStatus.Joining));
        var (isActiveReacting, isJoiningReacting) = (await active, await joining);
        predecessor.SilentChecks = !isActiveReacting && isJoiningReacting ? predecessor.SilentChecks + 1 : 0;
        return predecessor.SilentChecks >= SilentChecksMin;
    }

    private async Task<bool> AnyReactsAsync(MembershipTableData members, SiloStatus status) =>
        (await Task.WhenAll(members.Members.Where(member => member.Item1.Status == status)
            .Select(member => reacts(member.Item1.SiloAddress.Endpoint)))).Contains(true);

    [LoggerMessage(1, LogLevel.Information, "The membership has an earlier silo {Name} at {Silo}. This silo joins when that one is dead.")]
    private partial void LogWaits(string name, SiloAddress silo);

    [LoggerMessage(2, LogLevel.Information, "Declared the earlier silo {Name} at {Silo} dead.")]
    private partial void LogDeclaredDead(string name, SiloAddress silo);

    [LoggerMessage(3, LogLevel.Warning, "The membership cannot be used, and is tried again: {Reason}")]
    private partial void LogTableFailed(string reason);

    private sealed record Predecessor(DateTime FirstHeartbeat, long FoundAt)
    {
        public int SilentChecks { get; set; }

        public bool IsDead { get; set; }
    }

    private sealed class Step(IServiceProvider services, GeoNodeSettings settings) : ILifecycleParticipant<ISiloLifecycle>
    {
        public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(nameof(SiloSuccession), Stage, cancellation =>
        {
            var silo = services.GetRequiredService<ILocalSiloDetails>();
            var succession = new SiloSuccession(
                services.GetRequiredService<IMembershipTable>(), services.GetRequiredService<IOptions<ClusterMembershipOptions>>().Value,
                SiloPort.ReactsAsync, TimeProvider.System, services.GetRequiredService<ILogger<SiloSuccession>>());
            return succession.WaitAsync(silo.Name, silo.SiloAddress.Endpoint, !settings.IsFolderEmpty, cancellation);
        });
    }
}
