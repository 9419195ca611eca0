using Microsoft.Extensions.Logging;
using OrleansGeo.Hosting;
using OrleansGeo.Primitives;
using OrleansGeo.Storage;
using OrleansGeo.Storage.RocksDb;

namespace OrleansGeo.Grains;

/// <summary>
/// Sets a damaged store aside, so that the silo joins with an empty one as a new node, and deletes it when the cluster does not need it.
/// See docs/adr/0036.
/// </summary>
internal sealed partial class DamagedData(GeoNodeOptions options, NodeMetrics metrics, ILogger<DamagedData> log)
{
    private const long RoomBytesMin = 1L << 30;
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(3);

    // Long enough for an alert, however soon the repair is complete.
    private static readonly TimeSpan s_reportedTime = TimeSpan.FromHours(1);

    // The stores about which only an operator can decide.
    private readonly HashSet<string> _kept = new(StringComparer.Ordinal);

    /// <summary>Returns the refusal of a node whose data is damaged, and that no other node can repair.</summary>
    public static NodeRefusedException CannotRepair(string folder, string damage) => new(
    [
        damage,
        "No other node of the cluster answers, so the data cannot be repaired. If there are other nodes, start them first.",
        $"Otherwise move {folder} away, start a new cluster, and restore a backup. To export the rows that are still readable, see "
        + "docs/damage.md.",
    ]);

    /// <summary>Sets the store aside if the preflight has found it damaged. Call it before the node opens its storage.</summary>
    /// <param name="hasPeer">Another node of the cluster has answered.</param>
    /// <exception cref="NodeRefusedException">The node may be alone, or the files cannot be moved.</exception>
    public void SetAside(bool hasPeer)
    {
        if (options.Settings is not { Damage: { } damage, Data: { } folder })
        {
            return;
        }

        if (!hasPeer && options.IsOnlySeed)
        {
            throw CannotRepair(folder, damage);
        }

        try
        {
            LogSetAside(options.Node.Name, DamagedStore.SetAside(folder), damage);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or StorageUnavailableException)
        {
            throw new NodeRefusedException([damage, $"The damaged files cannot be moved aside: {failure.Message}"]);
        }
    }

    /// <summary>Deletes each store that was set aside, as soon as that is safe. Ends when the node stops, and never fails.</summary>
    public async Task CleanUpAsync(NodeHost host)
    {
        try
        {
            if (options.Settings?.Data is not { } folder || DamagedStore.ListSetAside(folder) is not [_, ..] stores)
            {
                return;
            }

            metrics.HasDamagedData = true;
            while (stores.Count > 0)
            {
                await Task.Delay(s_pause, host.Stopped);
                stores.RemoveAll(static store => !Directory.Exists(store));
                if (stores.FindAll(store => !_kept.Contains(store)) is [_, ..] undecided
                    && await host.Store.GetReadinessAsync(RequestOptions.Default, host.Stopped) is { Value.Ready: true })
                {
                    await DeleteUnneededAsync(host, undecided);
                }
            }

            await Task.Delay(s_reportedTime, host.Stopped);
            metrics.HasDamagedData = false;
        }
        catch (OperationCanceledException)
        {
            // The next start continues.
        }
        catch (Exception failure)
        {
            LogNotDeleted(failure, options.Node.Name);
        }
    }

    private async Task DeleteUnneededAsync(NodeHost host, List<string> stores)
    {
        var nodes = (await host.Store.ListNodesAsync(RequestOptions.Default, host.Stopped)).Value?.Items ?? [];
        var live = nodes.Where(static node => node.Live).Select(static node => new NodeId(node.Id)).ToHashSet();
        foreach (var path in stores.Where(Directory.Exists))
        {
            var need = DamageRules.NeedOf(host.Node.System, live, new(host.Node.Identity.Name, LacksRoom(path)));
            if (need == DamagedDataNeed.None)
            {
                Directory.Delete(path, recursive: true);
                LogDeleted(options.Node.Name, path);
            }
            else if (need == DamagedDataNeed.Unknown)
            {
                _kept.Add(path);
                LogKept(options.Node.Name, path);
            }
        }
    }

    // The free space shrinks while the copies arrive. So this becomes true only shortly before the node would refuse them.
    private bool LacksRoom(string path)
    {
        var drive = new DriveInfo(path);
        return drive.AvailableFreeSpace < 2 * Math.Min(Math.Max(options.Node.FreeDiskBytesMin, RoomBytesMin), drive.TotalSize / 8);
    }

    [LoggerMessage(1, LogLevel.Error, "The data of node {Name} is damaged. It was moved to {Path}, and the silo joins as a new node. "
        + "{Damage}")]
    private partial void LogSetAside(string name, string path, string damage);

    [LoggerMessage(2, LogLevel.Information, "Node {Name} has deleted the damaged data in {Path}; other nodes have all of it.")]
    private partial void LogDeleted(string name, string path);

    [LoggerMessage(3, LogLevel.Warning, "Node {Name} keeps the damaged data in {Path}, because it may be the only copy of some writes: "
        + "the cluster was recovered from a lost quorum, or the data is not that of an earlier node of this silo. Delete it when you do "
        + "not need it.")]
    private partial void LogKept(string name, string path);

    [LoggerMessage(4, LogLevel.Error, "Node {Name} cannot delete its damaged data.")]
    private partial void LogNotDeleted(Exception reason, string name);
}
