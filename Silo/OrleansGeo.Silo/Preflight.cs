using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using OrleansGeo.Api.Observability;
using OrleansGeo.Clustering;
using OrleansGeo.Grains;
using OrleansGeo.Hosting;

namespace OrleansGeo.Silo;

/// <summary>
/// Checks the settings and the environment before anything starts. A problem then gives one clear message and damages nothing. If something
/// fails after these checks, the process ends and its supervisor starts it again.
/// </summary>
internal static class Preflight
{
    /// <summary>Runs all checks. Sets <see cref="GeoNodeSettings.FirstStart"/> for a seed that has never started.</summary>
    /// <exception cref="NodeRefusedException">The node cannot start with these settings.</exception>
    /// <exception cref="MembershipUnavailableException">
    /// Too few of the membership databases answer now. Trying again later may help.
    /// </exception>
    /// <exception cref="ControlUnavailableException">
    /// The databases do not return the cluster file, or do not say whether a seed has started. Trying again later may help.
    /// </exception>
    public static async Task<ClusterSeed> CheckAsync(SiloSettings settings, TimeProvider? time = null)
    {
        time ??= TimeProvider.System;
        SiloRefusedException.ThrowIfAny(settings.Wrong());
        settings.Security.Check(time.GetUtcNow());
        if (settings.AuditLog is { } audit && AuditFile.Check(audit) is { } reason)
        {
            throw new SiloRefusedException($"--audit-log {audit} cannot be written: {reason}");
        }

        var databases = ClusterDatabases.All(settings.Clustering);
        await ClockCheck.CheckAsync(databases, time);
        var cluster = await ControlDatabases.ReadAsync(settings.ClusterFile, databases);
        var seed = cluster.ToSeed();
        NodePreflight.CheckLabels(settings, seed);
        foreach (var (option, address, port) in new[]
        {
            ("--silo-port", settings.Address, settings.SiloPort), ("--gateway-port", settings.Address, settings.GatewayPort),
            ("--http-port", settings.HttpAddress, settings.HttpPort), ("--sql-port", settings.HttpAddress, settings.SqlPort),
        })
        {
            CheckPort(option, IPAddress.Parse(address), port);
        }

        NodePreflight.CheckData(settings, seed);
        switch (settings.Clustering)
        {
            case []:
                break;
            case [var connectionString]:
                await ClusterDatabases.CheckOneAsync(connectionString);
                break;
            case var several:
                await CheckMajorityAsync(several, seed.ClusterId);
                break;
        }

        await GrainStorages.CheckAsync(settings.GrainStorage);
        if (settings is { IsFolderEmpty: true, FirstStart: false, Join: false } && seed.Find(settings.Name) is not null)
        {
            settings.FirstStart = await IFirstStart.Of(settings, seed.ClusterId).ExistsAsync();
        }

        return seed;
    }

    private static void CheckPort(string option, IPAddress address, int port)
    {
        if (port == 0)
        {
            return;
        }

        using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(address, port));
        }
        catch (SocketException taken)
        {
            throw new SiloRefusedException($"{option} {port} on {address} cannot be used: {taken.SocketErrorCode}.");
        }
    }

    // A silo can start when a majority of the databases answers; the others do not matter.
    private static async Task CheckMajorityAsync(IReadOnlyList<string> databases, string clusterId)
    {
        var options = ClusterDatabases.Options(databases);
        await using var register = MembershipRegister.Of(
            clusterId, options, TimeProvider.System, NullLogger<MembershipRegister>.Instance);
        await register.ReadAsync();
    }
}
