using System.Net;
using Orleans.Configuration;
using Orleans.Hosting;
using OrleansGeo.Api;
using OrleansGeo.Api.Files;
using OrleansGeo.Clustering;
using OrleansGeo.Grains;
using OrleansGeo.Hosting;
using OrleansGeo.Security;
using OrleansGeo.Storage;
using OrleansGeo.WebConsole;

namespace OrleansGeo.Silo;

/// <summary>Runs the process: a silo, its node, and the node's REST interface.</summary>
internal static class SiloProcess
{
    /// <summary>Runs until a signal, or until the node stops itself.</summary>
    public static async Task<int> RunAsync(SiloSettings settings)
    {
        try
        {
            var seed = await Preflight.CheckAsync(settings);
            await using var app = Build(settings, seed);
            await app.RunAsync();
            return Environment.ExitCode;
        }
        catch (NodeRefusedException refused)
        {
            await Console.Error.WriteLineAsync(ExitCodes.LinesOf(refused));
            return ExitCodes.Usage;
        }
        catch (MembershipUnavailableException none)
        {
            await Console.Error.WriteLineAsync($"geo-silo: {none.Message} For a new cluster, prepare the databases with 'geo-silo init'.");
            return ExitCodes.Failed;
        }
        catch (Exception failure) when (failure.GetBaseException() is JoinRefusedException refused)
        {
            await Console.Error.WriteLineAsync($"geo-silo: The cluster rejected this node: {refused.Message}.");
            return ExitCodes.Usage;
        }
        catch (Exception failure) when (failure.GetBaseException() is UnusableFileException unusable)
        {
            await Console.Error.WriteLineAsync($"geo-silo: {unusable.Message}");
            return ExitCodes.Usage;
        }
        catch (Exception failure) when (failure.GetBaseException() is StorageFailedException storage)
        {
            // For example, the disk has no space left.
            await Console.Error.WriteLineAsync($"geo-silo: {storage.Message}");
            return ExitCodes.Failed;
        }
        catch (Exception failure)
        {
            await Console.Error.WriteLineAsync($"geo-silo: the node could not run: {failure.GetBaseException().Message}\n{failure}");
            return ExitCodes.Failed;
        }
    }

    private static WebApplication Build(SiloSettings settings, ClusterSeed seed)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { ApplicationName = typeof(SiloProcess).Assembly.GetName().Name });
        builder.WebHost.UseKestrelCore();
        builder.Services.AddGeoApi();
        builder.Services.AddGeoConsole();
        if (settings.Data is { } data)
        {
            // The temporary folder of a container is small, and Kubernetes evicts a pod that fills it.
            builder.Services.AddSingleton(new ImportFolder(data) { FreeBytesMin = 2L * settings.MinFreeDiskMb * 1024 * 1024 });
        }

        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(
            IPAddress.Parse(settings.HttpAddress), settings.HttpPort, settings.Security.AddTo));
        builder.Services.AddRoutingCore();
        var hasStarted = SiloLogging.Add(builder.Logging, settings);
        SiloTelemetry.Add(builder, settings);

        // The silo is registered before the web server. So it is active before the first request and stops after the last response. The
        // node hands over its leases before either stops.
        builder.UseOrleans(silo => Configure(silo, settings, seed));
        settings.Security.AddTo(builder.Services);
        var app = builder.Build();
        app.Lifetime.ApplicationStarted.Register(hasStarted);
        app.MapGeoApi();
        app.MapGeoConsole();
        if (settings.Dashboard)
        {
            SiloDashboard.Map(app);
        }

        return app;
    }

    /// <summary>Configures a silo. The settings must have been checked.</summary>
    internal static void Configure(ISiloBuilder silo, SiloSettings settings, ClusterSeed seed)
    {
        var address = IPAddress.Parse(settings.Address);
        switch (settings.Clustering)
        {
            case []:
                var primary = new IPEndPoint(IPAddress.Loopback, settings.PrimarySiloPort ?? settings.SiloPort);
                silo.UseLocalhostClustering(settings.SiloPort, settings.GatewayPort, primary, settings.ServiceId, seed.ClusterId);
                break;
            case [var connectionString]:
                silo.UseAdoNetClustering(clustering =>
                {
                    clustering.Invariant = "Npgsql";
                    clustering.ConnectionString = connectionString;
                });
                break;
            case var databases:
                silo.UseMajorityClustering(clustering => ClusterDatabases.Fill(clustering, databases));
                break;
        }

        if (settings.Clustering.Count > 0)
        {
            silo.ConfigureEndpoints(address, settings.SiloPort, settings.GatewayPort, listenOnAnyHostAddress: false);
        }

        silo.Configure<ClusterOptions>(cluster =>
        {
            cluster.ServiceId = settings.ServiceId;
            cluster.ClusterId = seed.ClusterId;
        });
        settings.Security.AddTo(silo);
        GrainStorages.Add(silo, settings.GrainStorage);
        SiloTelemetry.Add(silo);
        if (settings.Dashboard)
        {
            SiloDashboard.Add(silo);
        }

        silo.AddGeoNode(settings, () => seed);
    }
}
